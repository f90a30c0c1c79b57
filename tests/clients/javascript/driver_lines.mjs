// What the drivers of the JavaScript SDKs share: commands in, events out, a JSON object a line.
import { createInterface } from "node:readline";

console.log = console.error; // What an SDK logs goes to stderr.

export function tell(event) {
  process.stdout.write(`${JSON.stringify(event)}\n`);
}

// In a browser the page goes on: such as when the SDK pings a socket that is still connecting.
function tellError(error) {
  tell({ event: "error", text: String(error) });
}
for (const kind of ["unhandledRejection", "uncaughtException"]) process.on(kind, tellError);

export async function obey(actions) {
  tell({ event: "ready" });
  for await (const line of createInterface({ input: process.stdin })) {
    const command = JSON.parse(line);
    try {
      actions[command.do](command);
    } catch (error) {
      tellError(error); // thrown out of the loop it would end all further commands
    }
  }
  process.exit(0);
}

// The search on the page with all calls, and the buttons that copy an example.
"use strict";

const FILLERS = ["a", "an", "the", "to", "of", "from", "how"];
const search = document.querySelector("#search");
const calls = [...document.querySelectorAll(".call")].map((call) => ({
  call,
  link: document.querySelector(`.calls a[href="#${CSS.escape(call.id)}"]`),
  task: `${textOf(call.querySelector("h3"))} ${textOf(call.querySelector(".path"))} ${call.dataset.words}`,
  about: [...call.querySelectorAll("h3, p, pre")].map(textOf).join(" "),
  all: textOf(call),
}));

function textOf(part) {
  return part.textContent.toLowerCase();
}

search.addEventListener("input", () => {
  const words = search.value.toLowerCase().split(/\s+/).filter((word) => !FILLERS.includes(word));
  const fits = (text) => words.every((word) => text.includes(word));
  // Descriptions count only if no task has the words, and the tables of fields come last.
  const place = ["task", "about"].find((name) => calls.some((one) => fits(one[name]))) ?? "all";
  for (const one of calls) one.call.hidden = one.link.hidden = !fits(one[place]);
  for (const group of document.querySelectorAll("[data-group]")) {
    group.hidden = !group.querySelector(":scope > :is(.call, a):not([hidden])");
  }
  scrollTo(0, 0);
  const count = calls.filter(({ call }) => !call.hidden).length;
  document.querySelector(".intro").hidden = search.value !== "";
  document.querySelector("#found").textContent =
    search.value && (count ? `${count} of ${calls.length} calls` : "No call has these words.");
});

addEventListener("keydown", (event) => {
  if (event.key !== "/" || event.target.matches("input, textarea")) return;
  event.preventDefault();
  search.focus();
});

for (const button of document.querySelectorAll(".copy")) {
  button.hidden = !navigator.clipboard; // Browsers have it only for this machine and with TLS.
  button.addEventListener("click", async () => {
    await navigator.clipboard.writeText(button.parentElement.querySelector("pre").textContent);
    button.textContent = "Copied";
    setTimeout(() => (button.textContent = "Copy"), 1500);
  });
}

// The login of the web chat. The element does the rest.

const name = new URLSearchParams(location.search).get("name");
const element = document.querySelector("zmqim-chat");

async function token() {
  const answer = await fetch("token", { method: "POST", body: new URLSearchParams({ name }) });
  if (!answer.ok) throw new Error(`the backend answered with status ${answer.status}`);
  return answer.text();
}

if (name) {
  element.token = token;
  element.people = { uidFor: (typed) => typed.toLowerCase() }; // The backend makes uids this way.
  element.logOut = () => element.chat.logOut().finally(() => (location.search = ""));
  element.hidden = false;
} else document.querySelector("form").hidden = false;

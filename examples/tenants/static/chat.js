// The login. The element learns the user's company from zmqim, and needs no setting for it.

const login = new URLSearchParams(location.search);
const element = document.querySelector("zmqim-chat");

async function token() {
  const answer = await fetch("token", { method: "POST", body: login });
  if (!answer.ok) throw new Error(`the backend answered with status ${answer.status}`);
  return answer.text();
}

if (login.has("name")) {
  element.token = token;
  element.people = { uidFor: (typed) => typed.toLowerCase() }; // The backend makes uids this way.
  element.logOut = () => element.chat.logOut().finally(() => (location.search = ""));
  element.hidden = false;
} else document.querySelector("form").hidden = false;

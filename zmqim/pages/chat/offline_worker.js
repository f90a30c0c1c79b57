// The service worker that lets the page start without its server. It keeps all files of one build,
// and uses them only if the server does not answer. It lies here, because its folder is its scope.
//
// The gateway writes kept_files.js, with the ETag of each file. So an upgrade changes that script,
// and the browser installs this worker again.

importScripts("kept_files.js");

/** A network that neither answers nor fails counts as absent after this time. */
const ANSWER_MS_MAX = 8_000;
/** The statuses of a proxy whose gateway is away. */
const AWAY = [502, 503, 504];
const PREFIX = `zmqim ${registration.scope} `;
const CACHE = PREFIX + KEPT_FILES.build;
const etags = new Map(Object.entries(KEPT_FILES.etags).map(([path, etag]) => [new URL(path, location).href, etag]));
/** The tabs whose page came from the cache. Their other files must be of the same build. */
const offlineTabs = new Set();

addEventListener("install", (event) => event.waitUntil(keepFiles().then(() => skipWaiting())));
addEventListener("activate", (event) => event.waitUntil(removeOtherBuilds()));
addEventListener("fetch", (event) => {
  const { origin, pathname } = new URL(event.request.url);
  if (event.request.method === "GET" && etags.has(origin + pathname)) event.respondWith(answerTo(event, origin + pathname));
});

async function keepFiles() {
  const cache = await caches.open(CACHE);
  const keep = async ([address, etag]) => {
    const answer = await fetch(address);
    // During an upgrade, another gateway can answer. The next visit tries again.
    const isOtherBuild = answer.headers.get("etag")?.includes(etag) === false;
    if (!answer.ok || isOtherBuild) throw new Error(`${address} is not of this build`);
    await cache.put(address, answer);
  };
  await Promise.all([...etags].map(keep));
}

async function removeOtherBuilds() {
  const others = (await caches.keys()).filter((name) => name.startsWith(PREFIX) && name !== CACHE);
  await Promise.all(others.map((name) => caches.delete(name)));
}

async function answerTo({ request, clientId, resultingClientId }, address) {
  const kept = () => caches.match(address, { cacheName: CACHE, ignoreVary: true });
  const isPage = request.mode === "navigate";
  if (!isPage && offlineTabs.has(clientId)) return (await kept()) ?? fetch(request);
  const asked = fetch(request).catch(() => null);
  const late = new Promise((resolve) => isPage && setTimeout(resolve, ANSWER_MS_MAX, null));
  const answer = await Promise.race([asked, late]);
  if (answer && !AWAY.includes(answer.status)) return answer;
  const copy = await kept();
  if (copy && resultingClientId) offlineTabs.add(resultingClientId);
  return copy ?? (await asked) ?? Response.error();
}

// Removes what another program has left in the page's place: service workers, and a page in the browser's cache.
// The page's own worker stays, because its push subscription would end with it. It is loaded again from the node.
const isOwn = (worker) => worker?.scriptURL === location.origin + OWN
const staysOwn = ({ scope, active, waiting, installing }) => scope === `${location.origin}/` && [active, waiting, installing].filter(Boolean).every(isOwn)
try {
  const workers = await navigator.serviceWorker.getRegistrations()
  await Promise.all(workers.map((worker) => (staysOwn(worker) ? worker.update().catch(() => worker.unregister()) : worker.unregister())))
} catch {
  // this browser allows no workers
}
const controller = navigator.serviceWorker?.controller
if (!controller || isOwn(controller)) await fetch('/', { cache: 'reload' }).then((page) => page.blob()).catch(() => undefined)
location.replace(document.documentElement.dataset.next + location.hash)

// Removes what another program has left in the page's place: service workers, and a page in the browser's cache.
try {
  const workers = await navigator.serviceWorker.getRegistrations()
  await Promise.all(workers.map((worker) => worker.unregister()))
} catch {
  // this browser allows no workers
}
if (!navigator.serviceWorker?.controller) await fetch('/', { cache: 'reload' }).then((page) => page.blob()).catch(() => undefined)
location.replace(document.documentElement.dataset.next + location.hash)

// Keeps the fragment of the address while the browser is at the sweep, then opens the page with it.
const { next, first } = document.documentElement.dataset

function target() {
  if (first !== '') {
    sessionStorage.setItem('fragment', location.hash)
    return first
  }
  const kept = sessionStorage.getItem('fragment')
  sessionStorage.removeItem('fragment')
  return next + (kept || location.hash)
}

try {
  location.replace(target())
} catch {
  location.replace(next + location.hash) // a browser that stores nothing has no workers
}

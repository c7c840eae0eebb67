/** Reloads the page. A dialog that has just closed goes back in the history, which cancels a reload, so that is repeated once. */
export function reloadPage(): void {
  addEventListener('popstate', () => location.reload(), { once: true })
  location.reload()
}

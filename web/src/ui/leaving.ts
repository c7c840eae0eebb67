/** Recordings, attachments and calls exist only in the page, so the browser asks before it leaves a page that has some. */
const holders = new Set<unknown>()
const ask = (event: Event) => event.preventDefault()

/** Says whether `holder` has something that would be lost. */
export function setAskBeforeLeaving(holder: unknown, has: boolean): void {
  if (has) holders.add(holder)
  else holders.delete(holder)
  if (holders.size > 0) addEventListener('beforeunload', ask)
  else removeEventListener('beforeunload', ask)
}

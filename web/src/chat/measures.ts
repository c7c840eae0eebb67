/** A message counts as visible if no more than this of it is below the edge. */
const HIDDEN_PX = 12

/** Returns the last message that ends above `y`, and the one after it, by binary search. `which` is a selector. */
export function messagesAt(list: HTMLElement, y: number, which = '[data-message]'): [HTMLElement | undefined, HTMLElement | undefined] {
  const all = list.querySelectorAll<HTMLElement>(which)
  let [low, high] = [0, all.length]
  while (low < high) {
    const middle = (low + high) >> 1
    const element = all[middle]
    if (element !== undefined && element.offsetTop + element.offsetHeight <= y) low = middle + 1
    else high = middle
  }
  return [all[low - 1], all[low]]
}

export function firstVisible(list: HTMLElement): HTMLElement | undefined {
  return messagesAt(list, list.scrollTop - 1)[1]
}

export function lastVisible(list: HTMLElement, which?: string): HTMLElement | undefined {
  return messagesAt(list, list.scrollTop + list.clientHeight + HIDDEN_PX, which)[0]
}

/** Returns how much of the list is below the visible part. */
export const belowOf = (box: HTMLElement) => box.scrollHeight - box.scrollTop - box.clientHeight

/** Where a list is scrolled to, how high its content is, and how much of that it shows. */
export interface Measures {
  top: number
  height: number
  shown: number
}

export const measure = (box: HTMLElement): Measures => ({ top: box.scrollTop, height: box.scrollHeight, shown: box.clientHeight })

/** Browsers scroll by themselves when sizes change, but no further than these have changed. Any more was the user. */
export function whatMoved(before: Measures | undefined, now: Measures): 'user' | 'layout' | null {
  if (before === undefined) return 'layout'
  const resized = Math.abs(now.height - before.height) + Math.abs(now.shown - before.shown)
  // Heights are rounded, positions are not.
  if (Math.abs(now.top - before.top) > (resized === 0 ? 0 : resized + 2)) return 'user'
  return resized === 0 ? null : 'layout'
}

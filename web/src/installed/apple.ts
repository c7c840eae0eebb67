/** Recognizes Apple's browsers by their user agent, for the rules that no feature reveals. It also runs in service workers. */

/** The oldest iOS on which a profile is made. Older ones cannot keep the screen on, or lead from a notification to its chat. */
const OLDEST_IOS = [18, 4] as const

/** Every browser on an iPhone is WebKit, and none of them says "Chrome". */
export const isWebKit = () => navigator.userAgent.includes('AppleWebKit') && !navigator.userAgent.includes('Chrom')

/** An iPad calls itself a Mac. A worker cannot tell them apart. */
export function isIos(): boolean {
  const { userAgent, maxTouchPoints = 0 } = navigator as { userAgent: string; maxTouchPoints?: number }
  return /iPhone|iPad/u.test(userAgent) || (userAgent.includes('Macintosh') && maxTouchPoints > 1)
}

/** Reports whether WebKit names only versions below a given one. From iOS 26 on, the system's stays at 18.6, and only Safari's rises. */
export function isWebKitBefore(major: number, minor: number): boolean {
  const named = [...navigator.userAgent.matchAll(/(?:CPU (?:iPhone )?OS |Version\/)(\d+)[._](\d+)/gu)]
  const isBelow = ([, first, second]: RegExpExecArray) => (Number(first) - major || Number(second) - minor) < 0
  return isWebKit() && named.length > 0 && named.every(isBelow)
}

export const isOutdatedIos = () => isIos() && isWebKitBefore(...OLDEST_IOS)

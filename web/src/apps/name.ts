import { appNames } from 'virtual:words'
import { harmlessName } from '../text/harmless'
import { t } from '../words/words'

const BUILT_IN = Object.keys(appNames) as (keyof typeof appNames)[]

/** Returns the name to show for a mini app. A built-in one arrives with its name in the sender's language. */
export function appName(sent: string): string {
  const english = BUILT_IN.find((key) => appNames[key].includes(sent))
  return english === undefined ? harmlessName(sent) : t(english)
}

/** Words a message for a notification. The page and the service worker share this, so it imports neither's texts. */
import type english from '../../locales/en.json'
import { harmlessText } from '../text/controls'

const SIGNS = { photo: '📷', video: '🎥', voice: '🎤', file: '📎', poll: '📊', app: '🧩', call: '📞' }

export type Translate = (text: keyof typeof english, values?: Record<string, string | number>) => string

/** These are fields of the node's `NotifyView`. */
export interface Quote {
  text: string
  kind?: keyof typeof SIGNS
  uncaptioned?: number
  duration_ms?: number
}

export const isKind = (kind: unknown): kind is keyof typeof SIGNS => typeof kind === 'string' && Object.hasOwn(SIGNS, kind)

function describeFiles({ kind, uncaptioned: n = 0 }: Quote, t: Translate): string {
  if (kind === 'voice') return t('Voice message')
  if (kind === 'photo') return n === 1 ? t('Photo') : t('{n} photos', { n })
  if (kind === 'video') return n === 1 ? t('Video') : t('{n} videos', { n })
  return t('{n} shared files', { n })
}

/** Returns what a message says, or else what it brings. Without `describeLength`, it leaves a recording's length out. */
export function describeQuote(quote: Quote, t: Translate, describeLength?: (ms: number) => string): string {
  const { kind, text, duration_ms: ms } = quote
  if (kind === undefined) return harmlessText(text)
  if (kind === 'call') return `${SIGNS.call} ${t('Call')}`
  const words = quote.uncaptioned === undefined ? harmlessText(text) : describeFiles(quote, t)
  return `${SIGNS[kind]} ${words}${ms === undefined || describeLength === undefined ? '' : ` (${describeLength(ms)})`}`
}

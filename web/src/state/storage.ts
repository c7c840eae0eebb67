/**
 * What the page stores in the browser. Message texts, the token and the selected chat go to `sessionStorage`, which ends with
 * the tab. Only settings, colours, recent emoji and read positions go to `localStorage`.
 */
import { type Language, isLanguage } from '../words/words'
import type { Queued } from './state'

function read(storage: Storage, key: string): string | null {
  try {
    return storage.getItem(key)
  } catch {
    return null
  }
}

/** Ignores errors: storage may be full or forbidden, and the page works without it. */
function write(storage: Storage, key: string, value: string | null): void {
  try {
    if (value === null) storage.removeItem(key)
    else storage.setItem(key, value)
  } catch {
    return
  }
}

export const storedToken = {
  get: () => read(sessionStorage, 'token'),
  set: (token: string | null) => write(sessionStorage, 'token', token),
}

export const storedChat = {
  get: () => read(sessionStorage, 'chat'),
  set: (chat: string | null) => write(sessionStorage, 'chat', chat),
}

/** Drafts that the node does not have yet; null if it has the latest. */
export const storedDraft = {
  get: (chat: string) => read(sessionStorage, `draft ${chat}`),
  set: (chat: string, text: string | null) => write(sessionStorage, `draft ${chat}`, text),
}

/** The id of the message that a draft replies to, that of a message that is being edited, and the new text for it. */
export const storedUnfinished = {
  get: (chat: string, what: 'reply' | 'edit' | 'edit text') => read(sessionStorage, `${what} ${chat}`),
  set: (chat: string, what: 'reply' | 'edit' | 'edit text', value: string | null) => write(sessionStorage, `${what} ${chat}`, value),
}

/** Messages that neither the node nor `outboxDatabase` has stored, by device and chat. They survive a reload. */
export const storedOutbox = {
  get: (device: string, chat: string): Queued[] => {
    try {
      const kept: unknown = JSON.parse(read(sessionStorage, `queue ${device} ${chat}`) ?? '[]')
      return Array.isArray(kept) ? kept.filter(isQueued) : []
    } catch {
      return []
    }
  },
  set: (device: string, chat: string, queue: readonly Queued[]) =>
    write(sessionStorage, `queue ${device} ${chat}`, queue.length === 0 ? null : JSON.stringify(queue)),
}

function isQueued(item: unknown): item is Queued {
  return typeof item === 'object' && item !== null && 'key' in item && typeof item.key === 'string' &&
    'text' in item && typeof item.text === 'string' && 'at' in item && typeof item.at === 'string'
}

export const storedEmoji = {
  get: (what: 'tone' | 'recent') => read(localStorage, `emoji ${what}`) ?? '',
  set: (what: 'tone' | 'recent', value: string) => write(localStorage, `emoji ${what}`, value === '' ? null : value),
}

/** People's colours, by a 16-bit hash of their account. That bounds the size, and stores no list of contacts. */
export const storedHues = {
  get: () => new Map(Array.from((read(localStorage, 'hues') ?? '').matchAll(/(\d+),(\d+)/gu), ([, hash, hue]) => [Number(hash), Number(hue)])),
  set: (hues: ReadonlyMap<number, number>) => write(localStorage, 'hues', [...hues].join(' ')),
}

export type Theme = 'system' | 'light' | 'dark'

export const storedTheme = {
  get: (): Theme => {
    const theme = read(localStorage, 'theme')
    return theme === 'light' || theme === 'dark' ? theme : 'system'
  },
  set: (theme: Theme) => write(localStorage, 'theme', theme === 'system' ? null : theme),
}

/** The language that the user chose; null for the browser's. */
export const storedLanguage = {
  get: (): Language | null => {
    const language = read(localStorage, 'language')
    return isLanguage(language) ? language : null
  },
  set: (language: Language | null) => write(localStorage, 'language', language),
}

export const storedPanel = {
  get: () => read(localStorage, 'panel') === 'open',
  set: (open: boolean) => write(localStorage, 'panel', open ? 'open' : null),
}

/** The microphone, camera or loudspeaker that the user chose for calls; empty for the system's default. */
export const storedDevice = {
  get: (kind: MediaDeviceKind) => read(localStorage, `device ${kind}`) ?? '',
  set: (kind: MediaDeviceKind, id: string) => write(localStorage, `device ${kind}`, id === '' ? null : id),
}

/** Remembers which questions the user has answered, so that each is asked once. */
export const storedAnswers = {
  get: (question: string) => read(localStorage, `asked ${question}`) !== null,
  set: (question: string) => write(localStorage, `asked ${question}`, 'yes'),
}

/** Read positions that the node may not know yet, by chat. */
export const storedReads = {
  get: (device: string): Record<string, number> => {
    try {
      const kept: unknown = JSON.parse(read(localStorage, `read ${device}`) ?? '{}')
      if (typeof kept !== 'object' || kept === null) return {}
      return Object.fromEntries(Object.entries(kept).filter(([, position]) => typeof position === 'number'))
    } catch {
      return {}
    }
  },
  set: (device: string, positions: Record<string, number>) =>
    write(localStorage, `read ${device}`, JSON.stringify(positions)),
}

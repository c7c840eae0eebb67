/**
 * Connects a running mini app with its chat. The app is a stranger's program in a frame without an origin: all that it can do is
 * send the messages below. webxdc.js, in the frame, sends them for it.
 */
import type { AppUpdates, NewUpdate } from '../api/types'
import { fileOf } from './file'
import { Keeping } from './keeping'
import { linkOf, type Notice, troubleOf } from './notice'
import { type Line, Realtime } from './realtime'

/** What a frame can ask for. Every part of it may be missing or of another type. */
type Ask = Partial<Record<'app' | 'serial' | 'update' | 'text' | 'file' | 'stored' | 'snapshot' | 'data' | 'href' | 'why' | 'what', unknown>> | null

/** What a frame is told. */
export type News = { updates: Update[] } | { realtime: Uint8Array[] } | { databases: string } | { closing: true }

/** So many updates can wait to be sent: half of what an app can hold. An app that sends more loses them. */
const MOST_WAITING = 1_000

/** The node shortens an app's texts, and refuses those that are longer than this. */
const LONGEST_TEXT = 1_000

/** How long a window waits for an app that does not answer when it closes. */
const CLOSE_WITHIN_MS = 3_000

/** An update as webxdc has it. The sender is an addition of DeMes, which no member can forge. */
export interface Update extends Omit<NewUpdate, 'notify'> {
  /** Who was to be notified. */
  notify: string[]
  serial: number
  max_serial: number
  sender: { address: string; name: string }
}

export interface Chat {
  /** Returns the updates after a serial. */
  updates: (after: number) => Promise<AppUpdates>
  send: (update: NewUpdate) => Promise<unknown>
  /** Prepares a message, which the user can change and send. */
  prepare: (text: string, file: File | null) => void
  /** Keeps what the app has stored. */
  keep: (items: Record<string, string>) => Promise<unknown>
  /** Returns what the app has in IndexedDB. */
  databases: () => Promise<string>
  keepDatabases: (snapshot: string) => Promise<unknown>
  realtime: Line
  /** Tells that one of the app's pages has begun to run. */
  ready: () => void
  show: (notice: Notice) => void
  /** Removes the frame. */
  close: () => void
  failed: (error: unknown) => void
  /** Starts the app anew, because the order of its updates has changed. */
  restart: () => void
}

/** Up to where an app knows the updates, and how many there were. */
interface Told { serial: number; count?: number; generation?: number }

const textOf = (value: unknown) => (typeof value === 'string' && value !== '' ? value : undefined)
const lineOf = (value: unknown) => textOf(value)?.slice(0, LONGEST_TEXT)

/** The texts in an object, by name. */
function textsIn(value: unknown): Record<string, string> {
  return Object.fromEntries(Object.entries(typeof value === 'object' && value !== null ? value : {}).filter(([, text]) => typeof text === 'string'))
}

export class Bridge {
  readonly #chat: Chat
  readonly #tell: (news: News) => void
  /** What the app was told; null while it does not listen. */
  #told: Told | null = null
  #telling = false
  #again = false
  #waiting = 0
  #sent: Promise<unknown> = Promise.resolve()
  readonly #stored: Keeping<Record<string, string>>
  readonly #databases: Keeping<string>
  #isLoading = false
  #realtime: Realtime | null = null
  /** Ends the wait for the app's last words; null until its window closes. */
  #closed: (() => void) | null = null

  constructor(chat: Chat, tell: (news: News) => void) {
    this.#chat = chat
    this.#tell = tell
    this.#stored = new Keeping(chat.keep)
    this.#databases = new Keeping(chat.keepDatabases)
  }

  asked(ask: Ask): void {
    if (typeof ask !== 'object' || ask === null) return
    switch (ask.app) {
      case 'ready': return this.#begin()
      case 'listen':
        this.#told = { serial: typeof ask.serial === 'number' && ask.serial >= 0 ? Math.floor(ask.serial) : 0 }
        return void this.tell()
      case 'send': return this.#send(ask.update)
      case 'chat': return this.#prepare(textOf(ask.text) ?? '', fileOf(ask.file))
      case 'keep': return this.#stored.change(textsIn(ask.stored))
      case 'load': return void this.#load()
      case 'save': return this.#databases.change(textOf(ask.snapshot) ?? '')
      case 'join':
        this.#realtime ??= new Realtime(this.#chat.realtime, (realtime) => this.#tell({ realtime }))
        return
      case 'realtime': return this.#realtime?.send(ask.data)
      case 'leave': return this.#leave()
      case 'link': return this.#show(linkOf(ask.href))
      case 'trouble': return this.#show(troubleOf(ask.why, ask.what))
      case 'close': return void this.close()
      case 'closed': return this.#closed?.()
    }
  }

  /** A new page of the app listens to nothing yet. */
  #begin(): void {
    this.#told = null
    this.#leave()
    this.#chat.ready()
  }

  #leave(): void {
    this.#realtime?.leave()
    this.#realtime = null
  }

  #show(notice: Notice | null): void {
    if (notice !== null) this.#chat.show(notice)
  }

  #prepare(text: string, file: File | null): void {
    if (this.#closed !== null) return
    this.#chat.prepare(text, file)
    void this.close()
  }

  /** Tells the app its databases. If they cannot be read, it waits: with empty ones it would overwrite them. */
  async #load(): Promise<void> {
    if (this.#isLoading) return
    this.#isLoading = true
    try {
      await this.#databases.now() // of the app's last page
      this.#tell({ databases: await this.#chat.databases() })
    } catch (error) {
      this.#chat.failed(error)
    } finally {
      this.#isLoading = false
    }
  }

  /** Keeps what the app has stored until now. */
  keep(): Promise<unknown> {
    return Promise.all([this.#stored.now(), this.#databases.now()])
  }

  /** Lets the app say and store its last words, and then has its frame removed. */
  async close(): Promise<void> {
    if (this.#closed !== null) return
    await new Promise<void>((closed) => {
      this.#closed = closed
      setTimeout(closed, CLOSE_WITHIN_MS)
      this.#tell({ closing: true })
    })
    await this.keep() // the app may be started again at once
    this.#chat.close()
  }

  /** Ends with the frame. Updates that wait are still sent. */
  end(): void {
    void this.keep()
    this.#leave()
  }

  /** Sends updates one after the other, in the order in which the app made them. */
  #send(given: unknown): void {
    if (typeof given !== 'object' || given === null || this.#waiting >= MOST_WAITING) return
    const { payload = null, info, document, summary, href, notify } = given as Record<string, unknown>
    const update: NewUpdate = { payload, info: lineOf(info), document: lineOf(document), summary: lineOf(summary), href: lineOf(href) }
    if (notify !== undefined) update.notify = textsIn(notify)
    this.#waiting++
    this.#sent = this.#sent.then(() => this.#chat.send(update)).finally(() => this.#waiting--)
  }

  /** Tells the app what is new for it. */
  async tell(): Promise<void> {
    this.#again = true
    if (this.#telling) return
    this.#telling = true
    try {
      while (this.#again && this.#told !== null) {
        this.#again = false
        // What comes meanwhile is told afterwards.
        // oxlint-disable-next-line no-await-in-loop
        await this.#tellOnce(this.#told)
      }
    } catch (error) {
      this.#chat.failed(error)
    } finally {
      this.#telling = false
    }
  }

  async #tellOnce(told: Told): Promise<void> {
    const { updates, last, earlier, generation } = await this.#chat.updates(told.serial)
    if (told !== this.#told) return // the app has begun to listen anew
    if ((told.count ?? earlier) !== earlier || (told.generation ?? generation) !== generation) {
      this.#told = null
      this.#chat.restart()
      return
    }
    Object.assign(told, { serial: Math.max(told.serial, last), count: earlier + updates.length, generation })
    this.#tell({
      updates: updates.map(({ payload, info, href, document, summary, notify = {}, serial, by, address }) => (
        { payload, info, href, document, summary, notify: Object.keys(notify), serial, max_serial: last, sender: { address, name: by.name } }
      )),
    })
  }
}

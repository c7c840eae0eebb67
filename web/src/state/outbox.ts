/** Sends the queued texts, files and forwards of each room in order, one at a time. Idempotency keys make retries safe. */
import type { Api } from '../api/client'
import { ApiError, problemOf } from '../api/request'
import type { Message, Poll, Problem } from '../api/types'
import { fileLimit, scalesPhotos } from '../files/limit'
import { copyOf, dropUploads, hasUploads, storeUploads, type Upload } from '../files/uploads'
import { t } from '../words/words'
import { PersistedOutbox } from './persistedOutbox'
import type { Outgoing, Queued } from './state'
import type { Store } from './store'

/** How long to wait before sending again, while the socket is open. */
const AGAIN_MS = 2_000

/** For so long after connecting, messages wait for the earlier ones of other tabs. A frozen tab holds them up no longer. */
const TAKE_TURNS_MS = 15_000
const TURN_POLL_MS = 100

/** So many files fit into one message. */
const TOGETHER = 10

/** Temporary problems: the message stays queued and is sent again. */
const FOR_NOW = new Set(['unreachable', 'storage-full', 'locked'])

/** How often the files of a message are uploaded over one connection. A running node that does not take them would get them for ever. */
const MAX_UPLOADS = 3

/** Whether a tab has ended with files that were not persisted, before the node had them. */
export const hasLostFiles = ({ key, files, stored }: Queued) => files !== undefined && stored === undefined && !hasUploads(key)

/** Returns a poll without its answers. */
function withoutAnswers({ options, limit = 0, several }: Poll): Outgoing['poll'] {
  const texts = options.map(({ text }) => text)
  return limit > 0 ? { options: texts, kind: 'claim', limit } : { options: texts, kind: 'vote', several }
}

export class Outbox {
  readonly #store: Store
  readonly #api: () => Api
  readonly #persisted: PersistedOutbox
  readonly #busy = new Set<string>()
  /** By message, since the connection was opened. */
  readonly #failedUploads = new Map<string, number>()
  #takesTurnsUntil = 0

  constructor(store: Store, api: () => Api) {
    this.#store = store
    this.#api = api
    this.#persisted = new PersistedOutbox(store, api, (chat) => void this.#flush(chat))
  }

  /** Queues a message, and resolves once it is persisted and appears. Many files take several messages, of which the first has the text and the reply. */
  async add(chat: string, message: Outgoing, uploads: readonly Upload[] = []): Promise<void> {
    const [key, own] = [crypto.randomUUID(), uploads.slice(0, TOGETHER)]
    const item = { ...message, key, files: own.length === 0 ? undefined : own.length, at: new Date().toISOString(), sending: false }
    const persisted = this.#persisted.add(chat, item, own)
    if (uploads.length > TOGETHER) await this.add(chat, { text: '' }, uploads.slice(TOGETHER))
    await persisted
  }

  /** Queues a copy of a message, with its files or its poll. */
  addCopy(chat: string, { chat: from, text, poll, files = [] }: Message, more: Pick<Outgoing, 'replyTo' | 'forwarded'>): void {
    void this.add(chat, { ...more, text, poll: poll && withoutAnswers(poll) }, files.map((file) => copyOf(from, file)))
  }

  retry(chat: string, key: string): void {
    this.#failedUploads.delete(key)
    this.#store.dispatch({ type: 'sending', chat, key, sending: false })
    void this.#flush(chat)
  }

  drop(chat: string, key: string): void {
    this.#store.dispatch({ type: 'dropped', chat, key })
    dropUploads(key)
  }

  /** Ends a message whose files the user has all taken out. A caption that they typed stays, with its reply, until they decide. */
  dropFiles(chat: string, key: string): void {
    const item = this.#store.get().rooms[chat]?.outbox.find((each) => each.key === key)
    if (item === undefined || item.text === '' || item.forwarded === true) return this.drop(chat, key)
    const problem = { code: 'bad-input', title: t('Not sent'), detail: t('You took its files out. You can send the text alone.') }
    void this.#persisted.add(chat, { key: crypto.randomUUID(), text: item.text, replyTo: item.replyTo, at: item.at, sending: false, problem }, [])
    this.drop(chat, key)
  }

  /** Sends what tabs that have ended left behind. On the last screen it shows that, and opens the storage for what the user sends. */
  resume(): void {
    const { connection, isStale } = this.#store.get()
    if (connection === 'open' || isStale) void this.#persisted.resume()
  }

  /** Sends all that waits, after the connection has been opened. */
  flushAll(): void {
    this.#failedUploads.clear()
    this.#takesTurnsUntil = performance.now() + TAKE_TURNS_MS
    void this.#persisted.resume()
    for (const chat of Object.keys(this.#store.get().rooms)) void this.#flush(chat)
  }

  #next(chat: string) {
    const sendable = this.#store.get().rooms[chat]?.outbox.filter((item) => item.problem === undefined) ?? []
    return sendable.toSorted((a, b) => this.#persisted.orderOf(a.key) - this.#persisted.orderOf(b.key))[0]
  }

  /** Sends a message unless an earlier one has to go first. Returns false if it has failed for now. */
  async #sendInTurn(chat: string, item: Queued): Promise<boolean> {
    const mayBePreceded = this.#store.get().connection === 'lost' || performance.now() < this.#takesTurnsUntil
    if (!mayBePreceded) return this.#sendOne(chat, item)
    if (await this.#persisted.isPreceded(item.key)) {
      await new Promise((resolve) => setTimeout(resolve, TURN_POLL_MS))
      return this.#store.get().connection !== 'lost'
    }
    return this.#next(chat) !== item || this.#sendOne(chat, item)
  }

  async #flush(chat: string): Promise<void> {
    const awaitsNode = this.#store.get().isStale && this.#takesTurnsUntil === 0 // `flushAll` follows, and finds the earlier messages
    if (this.#busy.has(chat) || awaitsNode) return
    this.#busy.add(chat)
    let answered = true
    while (answered) {
      const item = this.#next(chat)
      if (item === undefined) break
      // One after the other, because the order of the requests is the order of the messages.
      // oxlint-disable-next-line no-await-in-loop
      answered = await this.#sendInTurn(chat, item)
    }
    this.#busy.delete(chat)
    if (!answered && this.#store.get().connection === 'open') setTimeout(() => void this.#flush(chat), AGAIN_MS)
  }

  /** Returns false if the message has to be sent again. */
  async #sendOne(chat: string, item: Queued): Promise<boolean> {
    const { key, text, forwarded, poll } = item
    this.#store.dispatch({ type: 'sending', chat, key, sending: true })
    let files = item.stored
    try {
      if (item.files !== undefined) files ??= await this.#upload(chat, item)
      if (files?.length === 0) return true // the user has removed them all, and with them the message
      const message = await (poll === undefined
        ? this.#sendText(chat, item, files)
        : this.#api().sendPoll(chat, key, { ...poll, question: text, forwarded }))
      this.#store.dispatch({ type: 'accepted', chat, key, message })
      dropUploads(key)
      return true
    } catch (error) {
      return this.#handleFailure(chat, key, problemOf(error), item.files !== undefined && files === undefined)
    }
  }

  /** Leaves a message queued or rejects it. Returns false if the queue has to wait. */
  #handleFailure(chat: string, key: string, problem: Problem, wasUploading: boolean): boolean {
    const hasNodeLostFiles = problem.code === 'unknown-file' && !wasUploading // a restart of the node ends its uploads
    const isTemporary = FOR_NOW.has(problem.code)
    const isConnected = this.#store.get().connection === 'open'
    const failures = (this.#failedUploads.get(key) ?? 0) + 1
    const uploadHasFailed = hasNodeLostFiles || (wasUploading && isConnected)
    if (uploadHasFailed) this.#failedUploads.set(key, failures)
    // A request fails a moment before the page learns that the node has stopped.
    const mayUploadAgain = failures < MAX_UPLOADS && (hasNodeLostFiles || problem.code === 'unreachable')
    const staysQueued = uploadHasFailed ? mayUploadAgain : isTemporary
    if (hasNodeLostFiles || !staysQueued) this.#store.dispatch({ type: 'stored', chat, key, files: undefined })
    this.#store.dispatch(staysQueued ? { type: 'sending', chat, key, sending: false } : { type: 'rejected', chat, key, problem })
    return hasNodeLostFiles || !staysQueued
  }

  /** A preview that the node refuses, because the text no longer has its link as one, does not hold back the message. */
  #sendText(chat: string, item: Queued, files: string[] | undefined): Promise<Message> {
    const { key, text, replyTo, forwarded, preview } = item
    const sent = this.#api().send(chat, key, text, replyTo, { files, forwarded, link_preview: preview })
    if (preview === undefined) return sent
    return sent.catch((error: unknown) => (problemOf(error).code === 'bad-input' ? this.#sendText(chat, { ...item, preview: undefined }, files) : Promise.reject(error)))
  }

  async #upload(chat: string, item: Queued): Promise<string[]> {
    if (hasLostFiles(item)) throw new ApiError({ code: 'bad-input', title: t('Not sent'), detail: t('The page was closed before the files were sent. Attach them again.') })
    const state = this.#store.get()
    const files = await storeUploads(this.#api(), item.key, item.text, { limit: fileLimit(state, chat), scalesPhotos: scalesPhotos(state) })
    if (files.length === 0) this.dropFiles(chat, item.key)
    else this.#store.dispatch({ type: 'stored', chat, key: item.key, files })
    return files
  }
}

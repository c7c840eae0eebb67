/**
 * The files that the user is about to send. Each list has an owner: the chat to whose field they are attached, or the queued
 * message that has them. They stay when another chat is opened.
 */
import { useSyncExternalStore } from 'react'
import type { Api } from '../api/client'
import { problemOf } from '../api/request'
import type { ChatFile } from '../api/types'
import { isScaledDown, MAILED_PHOTO, MAX_MAILED } from './limit'
import { mayHavePlace } from './place'
import { prepare, type Prepared } from './prepare'
import { previewBytes, previewRoom } from './preview'
import { setAskBeforeLeaving } from '../ui/leaving'
import type { Sound } from './waveform'

export interface Upload {
  key: string
  file: File
  /** Where a forwarded file is. `file` then has only its name and type. */
  from?: { chat: string; file: ChatFile }
  /** Of a voice message. */
  sound?: Sound
  /** Send the photo or video as it is, with its metadata. */
  original: boolean
  /** The browser app does not scale the photo down. The node still removes its place. */
  fullSize: boolean
  /** From 0 to 1; null before it is sent. */
  progress: number | null
  /** Its message was not sent because of it. */
  failed: boolean
  /** Lets it be sent although it may tell where it was taken. While this is set, its message waits. */
  agree: (() => void) | null
  stop: AbortController
}

const NONE: readonly Upload[] = []
const lists = new Map<string, readonly Upload[]>()
const listeners = new Set<() => void>()

function set(owner: string, next: readonly Upload[]): void {
  if (next.length === 0) lists.delete(owner)
  else lists.set(owner, next)
  setAskBeforeLeaving(owner, next.length > 0)
  for (const listener of listeners) listener()
}

const get = (owner: string) => lists.get(owner) ?? NONE

function subscribe(listener: () => void): () => void {
  listeners.add(listener)
  return () => void listeners.delete(listener)
}

export const useUploads = (owner: string) => useSyncExternalStore(subscribe, () => get(owner))

/** Changes one upload, if the user has not removed it. */
export function changeUpload(owner: string, key: string, change: Partial<Upload>): void {
  set(owner, get(owner).map((each) => (each.key === key ? Object.assign({}, each, change) : each)))
}

export function newUpload(file: File): Upload {
  return { key: crypto.randomUUID(), file, original: false, fullSize: false, progress: null, failed: false, agree: null, stop: new AbortController() }
}

export function attach(chat: string, files: Iterable<File>, sound?: Sound): void {
  const original = get(chat).some((each) => each.original) // there is one choice for all
  const fullSize = get(chat).some((each) => each.fullSize)
  set(chat, [...get(chat), ...Array.from(files, (file) => ({ ...newUpload(file), sound, fullSize, original: original && mayHavePlace(file) }))])
}

export function detach(owner: string, key: string): void {
  get(owner).find((each) => each.key === key)?.stop.abort()
  set(owner, get(owner).filter((each) => each.key !== key))
}

/** Takes what is attached to a chat. */
export function takeAttached(chat: string): readonly Upload[] {
  const all = get(chat)
  set(chat, [])
  return all
}

/** Returns what is forwarded of a message's file: itself, or its reduced copy if it is out of reach. */
export function forwardedFile(shown: ChatFile): ChatFile {
  const { reduced } = shown
  const hasOnlyCopy = !shown.here && shown.waits !== undefined && reduced?.here === true
  return hasOnlyCopy ? { ...shown, ...reduced, name: shown.name.replace(/\.\w+$/u, '') + '.jpg', type: 'image/jpeg' } : shown
}

/** Returns a file of a message, to be sent again. The members of the other chat get keys of their own. */
export function copyOf(chat: string, shown: ChatFile): Upload {
  const file = forwardedFile(shown)
  return { ...newUpload(new File([], file.name, { type: file.type })), from: { chat, file } }
}

/** Keeps the files of a queued message. */
export function keepUploads(message: string, uploads: readonly Upload[]): void {
  set(message, uploads.map((upload) => ({ ...upload, progress: 0 })))
}

export const uploadsOf = get

export const hasUploads = (message: string) => get(message).length > 0

export function dropUploads(message: string): void {
  for (const { stop } of get(message)) stop.abort()
  set(message, [])
}

/** A mini app's icon counts too. */
const mayGetPreview = ({ file }: Upload) => mayHavePlace(file) || /\.xdc$/iu.test(file.name)

/** What a chat takes from this device. */
export interface FileRules {
  /** The largest file, in bytes. */
  limit: number
  scalesPhotos: boolean
}

/**
 * Hands the files of a queued message to the node, and returns their ids. Those that the user removes meanwhile are left out.
 * The browser app scales photos down. Any other file above the limit is refused.
 */
export async function storeUploads(api: Api, message: string, caption: string, rules: FileRules): Promise<string[]> {
  const all = get(message)
  let room = previewRoom(all.map(({ file }) => file.name), caption)
  const ids = new Map<string, string>()
  for (const { key } of all) changeUpload(message, key, { progress: 0, failed: false })
  for (const [at, upload] of all.entries()) {
    if (upload.stop.signal.aborted) continue
    const share = room / (1 + all.slice(at + 1).filter(mayGetPreview).length) // what a preview does not use goes to the next ones
    try {
      // One after the other, so that only one is in memory.
      // oxlint-disable-next-line no-await-in-loop
      const { id, preview } = await store(api, message, upload, share, rules)
      ids.set(upload.key, id)
      room -= previewBytes(preview)
    } catch (error) {
      if (upload.stop.signal.aborted) continue
      changeUpload(message, upload.key, { failed: true })
      throw error
    }
  }
  return get(message).flatMap(({ key }) => ids.get(key) ?? [])
}

/** Waits until the user agrees to send a file as it is, or removes it. */
function ask(message: string, key: string, removed: AbortSignal): Promise<void> {
  return new Promise((answered) => {
    removed.addEventListener('abort', () => answered())
    changeUpload(message, key, { agree: answered })
  })
}

/** Reads a file to be forwarded. It keeps its preview if there is room for that. */
async function forwarded(api: Api, { chat, file }: NonNullable<Upload['from']>, room: number, signal: AbortSignal): Promise<Prepared> {
  const content = await api.readFile(chat, file, () => undefined, signal)
  const fits = file.preview !== undefined && previewBytes(file.preview) <= room
  return { ...file, content, preview: fits ? file.preview : (await prepare(new File([content], file.name, { type: file.type }), true, room)).preview }
}

/** Returns what leaves of an attached file: its smaller copy, or itself. */
async function outgoing(upload: Upload, { limit, scalesPhotos }: FileRules): Promise<File> {
  const copy = scalesPhotos && isScaledDown(upload, limit) ? await (await import('./shrink')).scaledCopy(upload.file, limit) : null
  return copy?.file ?? upload.file
}

async function store(api: Api, message: string, upload: Upload, room: number, rules: FileRules): Promise<ChatFile> {
  const { key, from, sound, original, stop: { signal } } = upload
  const { limit } = rules
  const whole = from === undefined ? { ...(await prepare(await outgoing(upload, rules), original, room)), ...sound } : await forwarded(api, from, room, signal)
  const isForwardedByMail = from !== undefined && limit === MAX_MAILED
  const fits = whole.content.size <= (isForwardedByMail ? MAILED_PHOTO : limit)
  const prepared = fits ? whole : await (await import('./shrink')).shrink(whole, limit)
  signal.throwIfAborted()
  const send = (file: Prepared) => api.upload(file, (progress) => changeUpload(message, key, { progress }), signal)
  try {
    return await send(prepared)
  } catch (error) {
    if (problemOf(error).code !== 'place-unsure' || signal.aborted) throw error
  }
  await ask(message, key, signal)
  signal.throwIfAborted()
  changeUpload(message, key, { agree: null })
  return send({ ...prepared, original: true })
}

/** Plays one voice message at a time. The sound belongs to the page and not to a message's row, so it goes on in other chats. */
import { useSyncExternalStore } from 'react'
import type { Message } from '../api/types'
import { finish } from '../remux/finish'
import { onSilence, silence } from './soundOwner'
import type { Sound } from './waveform'

const SPEEDS = [1, 1.5, 2]
const POSITION_TOLERANCE_S = 0.1

export interface Voice {
  key: string
  sound: Sound
  chat: string | null
  /** Missing for a recording that is not sent yet, and for an old one in the gallery. */
  message?: Message
}

/** What is known of a voice message that was played or sought in. Times are in seconds. */
interface Progress {
  time: number
  measured: number
  failed: boolean
}

const UNHEARD: Progress = { time: 0, measured: 0, failed: false }

interface LoadedSound {
  audio: HTMLAudioElement
  sound: Blob | string
  ownUrl: string | null
  /** Aborted while the element has no source to follow: after closing, and before the second attempt. */
  closed: AbortController
  isSecondAttempt: boolean
}

const progress = new Map<string, Progress>()
/** How many players show each voice message. */
const players = new Map<string, number>()
const listeners = new Set<() => void>()
let current: Voice | null = null
let playing = false
/** All voice messages have one speed. */
let speed = 1
/** The sound of the current one, once it is loaded. Only with an address of its own does it outlast its players. */
let loaded: LoadedSound | null = null

/** The element for the sound that is on its way. Safari lets an element play later only if it was loaded during a tap. */
let tapped: HTMLAudioElement | null = null

export const playback = {
  current: () => current,
  speed: () => speed,
  plays: (key: string) => playing && current?.key === key,
  progress: (key: string) => progress.get(key) ?? UNHEARD,
  /** Returns the current voice message if no player shows it. */
  unseen: () => (current !== null && !players.has(current.key) ? current : null),
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener)
  return () => void listeners.delete(listener)
}

export const usePlayback = <T>(select: () => T): T => useSyncExternalStore(subscribe, select)

function changed(): void {
  for (const listener of listeners) listener()
}

function note(key: string, change: Partial<Progress>): void {
  progress.set(key, { ...playback.progress(key), ...change })
  changed()
}

function setPlaying(on: boolean): void {
  playing = on
  if (on && loaded !== null) play(loaded)
  else if (loaded?.audio.paused === false) loaded.audio.pause()
  changed()
}

function play({ audio, closed: { signal } }: LoadedSound): void {
  if (!signal.aborted) audio.play().catch(() => !signal.aborted && audio.paused && setPlaying(false))
}

export const pauseVoice = () => setPlaying(false)
onSilence((except) => (except === undefined || except !== loaded?.audio) && pauseVoice())

/** Plays a voice message from where it was, as soon as `supplyVoice` has brought its sound. */
export function playVoice(voice: Voice): void {
  silence()
  if (current?.key !== voice.key) closeVoice()
  current = voice
  if (playback.progress(voice.key).failed) note(voice.key, { failed: false })
  if (loaded === null) {
    tapped = document.createElement('audio')
    tapped.load()
  }
  setPlaying(true)
}

/** Brings the sound of the current voice message: its content, or an address that lasts as long as its player. */
export function supplyVoice(key: string, sound: Blob | string): void {
  if (current?.key !== key || loaded !== null) return
  const audio = document.body.appendChild(tapped ?? document.createElement('audio'))
  tapped = null
  load(key, audio, sound, false)
}

function load(key: string, audio: HTMLAudioElement, sound: Blob | string, isSecondAttempt: boolean): void {
  const url = typeof sound === 'string' ? sound : URL.createObjectURL(sound)
  loaded = { audio, sound, ownUrl: url === sound ? null : url, closed: new AbortController(), isSecondAttempt }
  follow(key, loaded)
  audio.src = url
  audio.playbackRate = speed
  const { time } = playback.progress(key)
  if (time > 0) audio.currentTime = time
  setPlaying(playing)
}

/** Loads the sound again as a finished file, and goes on from its place. Earlier releases send recordings unfinished. */
async function loadFinished(key: string, first: LoadedSound): Promise<void> {
  first.closed.abort()
  first.audio.pause()
  const sound = typeof first.sound === 'string' ? first.sound : await finish(first.sound)
  if (loaded !== first) return
  load(key, first.audio, sound, true)
  if (first.ownUrl !== null) URL.revokeObjectURL(first.ownUrl)
}

function follow(key: string, attempt: LoadedSound): void {
  const { audio, closed: { signal }, isSecondAttempt } = attempt
  const on = (type: string, listener: () => unknown) => audio.addEventListener(type, listener, { signal })
  const end = (change: Partial<Progress>) => {
    closeVoice()
    note(key, change)
  }
  on('durationchange', () => Number.isFinite(audio.duration) && note(key, { measured: audio.duration }))
  on('timeupdate', () => audio.readyState > 0 && note(key, { time: audio.currentTime }))
  // The system's media keys play and pause it too.
  for (const type of ['play', 'pause']) {
    on(type, () => {
      if (!audio.paused) silence(audio)
      playing = !audio.paused
      changed()
    })
  }
  on('ended', () => end({ time: 0 }))
  if (isSecondAttempt) {
    on('error', () => end({ failed: true, time: 0 })) // a file in which seeking fails may still play from its start
    return
  }
  on('error', () => loadFinished(key, attempt))
  on('loadedmetadata', () => {
    // Firefox drops the position if it has not yet indexed an unfinished recording.
    const hasLostPosition = playback.progress(key).time - audio.currentTime > POSITION_TOLERANCE_S
    return (audio.duration === Infinity || hasLostPosition) && loadFinished(key, attempt)
  })
}

/** Ends the playback. The voice message keeps its place. */
export function closeVoice(): void {
  if (loaded !== null) {
    loaded.closed.abort()
    loaded.audio.pause()
    loaded.audio.remove()
    if (loaded.ownUrl !== null) URL.revokeObjectURL(loaded.ownUrl)
  }
  loaded = current = null
  setPlaying(false)
}

export function seekVoice(key: string, time: number): void {
  if (current?.key === key && loaded !== null) loaded.audio.currentTime = time
  note(key, { time })
}

export function nextSpeed(): void {
  speed = SPEEDS[SPEEDS.indexOf(speed) + 1] ?? 1
  if (loaded !== null) loaded.audio.playbackRate = speed
  changed()
}

/** Says that a player shows a voice message, until the returned function is called. */
export function showVoice(key: string): () => void {
  const count = (more: number) => {
    const all = (players.get(key) ?? 0) + more
    if (all > 0) players.set(key, all)
    else players.delete(key)
    if (current?.key === key) changed()
  }
  count(1)
  return () => {
    count(-1)
    const goesOn = playing && loaded !== null && loaded.ownUrl !== null
    if (current?.key === key && !players.has(key) && !goesOn) closeVoice()
  }
}

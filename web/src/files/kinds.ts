/** What a file is, and how it is called where its name says nothing. */
import type { ChatFile } from '../api/types'
import { harmlessFileName } from '../text/harmless'
import { locale, t } from '../words/words'

type Typed = Pick<ChatFile, 'type'>

/** Formats that the page shows without running anything in them. */
export const isPicture = ({ type }: Typed) => /^image\/(?:a?png|vnd\.mozilla\.apng|jpeg|gif|webp|avif|hei[cf])$/u.test(type)
export const isVideo = ({ type }: Typed) => type.startsWith('video/')

/** Returns a time as players show it: 0:12 or 1:02:03. */
export function playingTime(seconds: number): string {
  const whole = Math.floor(seconds)
  const [hours, minutes] = [Math.floor(whole / 3600), Math.floor(whole / 60) % 60]
  const parts = hours > 0 ? [hours, minutes, whole % 60] : [minutes, whole % 60]
  return parts.map((part, at) => part.toLocaleString(locale(), { minimumIntegerDigits: at === 0 ? 1 : 2 })).join(':')
}

/** Returns the length of a sound or video. The shortest is 0:01. */
export const lengthText = (ms: number) => playingTime(Math.max(1, Math.round(ms / 1000)))

/** Returns "Photo", "Voice message (0:12)" and the like, or else the file's name. */
export function fileLabel(file: Pick<ChatFile, 'name' | 'type' | 'voice' | 'duration_ms'>): string {
  const length = file.duration_ms === undefined ? '' : ` (${lengthText(file.duration_ms)})`
  if (file.voice === true) return t('Voice message') + length
  if (isVideo(file)) return t('Video') + length
  if (isPicture(file)) return file.type === 'image/gif' ? t('GIF') : t('Photo')
  return harmlessFileName(file.name)
}

/** The same for all files of a message. Several photos are counted. */
export function filesLabel(files: readonly ChatFile[]): string {
  const photos = files.filter(isPicture)
  if (photos.length < 2) return files.map(fileLabel).join(', ')
  return [t('{n} photos', { n: photos.length }), ...files.filter((file) => !isPicture(file)).map(fileLabel)].join(', ')
}

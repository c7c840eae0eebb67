import { type MouseEvent, type RefObject, useEffect, useState } from 'react'
import { useStore } from '../state/context'
import { harmlessFileName } from '../text/harmless'
import { Button, IconButton } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { later } from '../ui/later'
import { isTouchScreen } from '../ui/touchScreen'
import { t } from '../words/words'
import { isVideo } from './kinds'
import { fileLimit, fitsInFullSize, isScaledDown, isTooLarge, MAILED_PHOTO, scalesPhotos, sizeByMail, tooLargeText } from './limit'
import { mayHavePlace, placeQuestion } from './place'
import { LARGE, sizeText } from './size'
import { attach, changeUpload, detach, type Upload, useUploads } from './uploads'
import { usePicture } from './usePicture'
import { useScaledCopy } from './useScaledCopy'
import { VoicePlayer } from './VoicePlayer'
import type { Sound } from './waveform'

const LeftOut = later(async () => (await import('./LeftOut')).LeftOut)

/** What the user should know before sending a file. */
function note(upload: Upload, limit: number, copy: ReturnType<typeof useScaledCopy>): string {
  const { file, failed, progress } = upload
  if (isTooLarge(upload, limit)) return tooLargeText(limit)
  if (failed) return t('Not sent')
  if (copy !== 'pending' && copy?.losesAnimation === true) return t('This animation is too large, so it is sent as a still picture.')
  if (file.size > LARGE && progress === null) return t('This takes a while, and space on the members’ devices.')
  return ''
}

/** Returns an address of a file for as long as the component lives. */
function useAddress(file: File): string | null {
  const [url, setUrl] = useState<string | null>(null)
  useEffect(() => {
    const made = URL.createObjectURL(file)
    setUrl(made)
    return () => URL.revokeObjectURL(made)
  }, [file])
  return url
}

const hasThumbnail = (file: File) => isVideo(file) || (file.type.startsWith('image/') && file.type !== 'image/svg+xml')

function Thumbnail({ file }: { file: File }) {
  const address = useAddress(file)
  const picture = usePicture('tile', isVideo(file) ? null : address, file) ?? null
  const url = isVideo(file) ? address : picture
  const [broken, setBroken] = useState(false)
  if (url === null || broken) return <Icon name={isVideo(file) ? 'play' : 'picture'} />
  return isVideo(file)
    ? <video src={url} muted preload="metadata" aria-hidden="true" tabIndex={-1} onError={() => setBroken(true)} />
    : <img src={url} alt="" decoding="async" onError={() => setBroken(true)} />
}

function Recording({ file, sound }: { file: File; sound: Sound }) {
  const url = useAddress(file)
  return <VoicePlayer sound={sound} source={{ url, progress: null, load: () => Promise.resolve(url), stop: () => undefined }} />
}

/** Says how much leaves: the file, or its smaller copy. */
function outgoingSize({ file, from }: Upload, copy: ReturnType<typeof useScaledCopy>): string {
  if (copy === null) return sizeText((from?.file ?? file).size)
  return copy === 'pending' ? t('Scaling down…') : t('{size}, scaled down', { size: sizeText(copy.file.size) })
}

function Attachment({ owner, upload, limit, onEmpty }: { owner: string; upload: Upload; limit: number; onEmpty?: () => void }) {
  const { key, file, from, sound, progress, agree } = upload
  const app = /^(.+)\.xdc$/iu.exec(file.name)?.[1]
  const name = sound === undefined ? harmlessFileName(app ?? file.name) : t('Voice message')
  const copy = useScaledCopy(upload, limit)
  const about = agree === null ? note(upload, limit, copy) : ''
  const shown = copy === 'pending' ? null : copy?.file ?? file
  /** The focus goes on to a neighbour, so that several are quickly removed. */
  const remove = ({ currentTarget }: MouseEvent) => {
    const item = currentTarget.closest('li')
    const neighbour = (item?.nextElementSibling ?? item?.previousElementSibling)?.querySelector<HTMLElement>('.attachment-remove')
    detach(owner, key)
    if (neighbour === null || neighbour === undefined) onEmpty?.()
    else neighbour.focus()
  }
  return (
    <li className={sound === undefined ? 'attachment' : 'attachment attachment-voice'}>
      {sound === undefined ? (
        <>
          <span className="attachment-thumbnail">{from === undefined && shown !== null && hasThumbnail(shown) ? <Thumbnail file={shown} /> : <Icon name={app === undefined ? 'file' : 'play'} />}</span>
          <span className="attachment-name" title={name}><bdi>{name}</bdi> <span className="file-size">{app === undefined ? outgoingSize(upload, copy) : t('Mini app')}</span></span>
        </>
      ) : <Recording file={file} sound={sound} />}
      {progress !== null && agree === null && <progress value={progress} aria-label={t('Sending {name}', { name })} />}
      <IconButton className="attachment-remove" label={progress === null ? t('Remove {name}', { name }) : t('Stop sending {name}', { name })} icon="close" onClick={remove} />
      {about !== '' && <p className="attachment-note" role="status">{about}</p>}
    </li>
  )
}

/** The choice to send photos with all their pixels, but without their place. An original has them anyway. */
function FullSize({ chat, uploads }: { chat: string; uploads: readonly Upload[] }) {
  const isImplied = uploads.some(({ original }) => original)
  const checked = isImplied || uploads.some(({ fullSize }) => fullSize)
  return (
    <label>
      <input type="checkbox" checked={checked} disabled={isImplied} onChange={() => uploads.forEach(({ key }) => changeUpload(chat, key, { fullSize: !checked }))} />
      {t('Send in full size')}
    </label>
  )
}

/** The choice to send the photos and videos with their metadata. */
function Original({ chat, uploads }: { chat: string; uploads: readonly Upload[] }) {
  const checked = uploads.some(({ original }) => original)
  const warning = t('A photo or video can contain the place where it was taken.')
  return (
    <>
      <label title={warning}>
        <input type="checkbox" checked={checked} onChange={() => uploads.forEach(({ key }) => changeUpload(chat, key, { original: !checked }))} />
        {uploads.length === 1 ? t('Send the original') : t('Send the originals')}
      </label>
      {checked && isTouchScreen() && <p role="status">{warning}</p>}
    </>
  )
}

/** The files above the field. `onEmpty` is called when the user removes the last. */
export function Attachments({ chat, onEmpty }: { chat: string; onEmpty?: () => void }) {
  const uploads = useUploads(chat)
  const limit = useStore((state) => fileLimit(state, chat))
  const scales = useStore(scalesPhotos)
  if (uploads.length === 0) return null
  const photos = uploads.filter(({ file }) => mayHavePlace(file) && file.size <= limit)
  const offersFullSize = scales && photos.some(({ file }) => fitsInFullSize(file, limit) && isScaledDown({ file, original: false, fullSize: false }, limit))
  const mailed = (upload: Upload) => (scales && isScaledDown(upload, limit) ? MAILED_PHOTO : sizeByMail(upload, limit))
  const largest = Math.max(...uploads.filter((upload) => !isTooLarge(upload, limit)).map(mailed))
  return (
    <div className="attachments">
      <ul aria-label={t('Files to send')}>{uploads.map((upload) => <Attachment key={upload.key} owner={chat} upload={upload} limit={limit} onEmpty={onEmpty} />)}</ul>
      {largest > MAILED_PHOTO && <LeftOut chat={chat} size={largest} />}
      {photos.length > 0 && (
        <div className="attachment-original">
          {offersFullSize && <FullSize chat={chat} uploads={uploads} />}
          <Original chat={chat} uploads={photos} />
        </div>
      )}
    </div>
  )
}

/** The files of a queued message, in its bubble. Once the node has them, they cannot be removed one by one. */
export function QueuedFiles({ chat, message, fixed, onEmpty }: { chat: string; message: string; fixed: boolean; onEmpty: () => void }) {
  const uploads = useUploads(message)
  const limit = useStore((state) => fileLimit(state, chat))
  const refuse = (key: string) => {
    detach(message, key)
    if (uploads.length === 1) onEmpty()
  }
  if (uploads.length === 0) return null
  return (
    <div className="attachments">
      <ul aria-label={t('Files that are being sent')} inert={fixed}>{uploads.map((upload) => <Attachment key={upload.key} owner={message} upload={upload} limit={limit} onEmpty={onEmpty} />)}</ul>
      {uploads.map(({ key, file, agree }) => agree !== null && (
        <div key={key} className="attachment-question">
          <p role="alert">{placeQuestion(file.name)}</p>
          <Button onClick={() => refuse(key)}>{t('Don’t send')}</Button>
          <Button onClick={() => agree()}>{t('Send the original')}</Button>
        </div>
      ))}
    </div>
  )
}

interface FileInputProps {
  chat: string
  ref: RefObject<HTMLInputElement | null>
  onAttached: () => void
  /** Gets the files that are dropped. Otherwise they are attached. */
  onDrop?: (files: File[]) => void
}

/** Asks for files when it is clicked. Files can also be dropped anywhere on the page. */
export function FileInput({ chat, ref, onAttached, onDrop }: FileInputProps) {
  useEffect(() => {
    const over = (event: DragEvent) => event.preventDefault() // otherwise the browser opens the file
    const dropped = (event: DragEvent) => {
      event.preventDefault()
      const files = [...(event.dataTransfer?.files ?? [])]
      if (onDrop === undefined) attach(chat, files)
      else onDrop(files)
    }
    addEventListener('dragover', over)
    addEventListener('drop', dropped)
    return () => {
      removeEventListener('dragover', over)
      removeEventListener('drop', dropped)
    }
  }, [chat, onDrop])
  const chosen = () => {
    attach(chat, ref.current?.files ?? [])
    if (ref.current !== null) ref.current.value = '' // the same file can be chosen again
    onAttached()
  }
  return <input ref={ref} type="file" multiple hidden onChange={chosen} />
}

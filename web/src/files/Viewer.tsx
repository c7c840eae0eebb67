import { type ReactNode, type TouchEvent, useEffect, useLayoutEffect, useRef, useState } from 'react'
import type { ChatFile, Message } from '../api/types'
import { lastDirection, MessageText } from '../chat/MessageText'
import { ImportedMark } from '../imports/ImportedMark'
import { usePersonName, useStore } from '../state/context'
import { harmlessFileName } from '../text/harmless'
import { clockTime, dayName } from '../text/time'
import { Button, IconButton } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { problemText } from '../words/fromNode'
import { currentDirection, t, inSentence } from '../words/words'
import { isVideo } from './kinds'
import { isAwaited, isOnlyPreview, reducedOr } from './Original'
import { Playing } from './Playing'
import { sizeText } from './size'
import { previewOf, save, savePreview, useFile } from './useFile'
import { usePicture } from './usePicture'
import { useZoom, ZOOM_STEP, type Zooming } from './useZoom'
import { Waits } from './Waits'
import { SCALE_LIMIT } from './zoom'

/** Who sent a picture, when, and with which words. */
export type Said = Pick<Message, 'author' | 'sent_at'> & Partial<Pick<Message, 'text' | 'tree' | 'imported'>>

/** A finger that moves this far sideways turns the page. */
const SWIPE_PX = 56

/** Returns the handlers for swipes. `onSwipe` gets 1 for one to the left, and -1 for one to the right. */
function useSwipe(onSwipe: (by: number) => void, isEnlarged: boolean) {
  const begin = useRef<{ x: number; y: number }>(null)
  return {
    onTouchStart: ({ touches }: TouchEvent) => {
      const finger = touches.length === 1 && !isEnlarged && (visualViewport?.scale ?? 1) <= 1 ? touches[0] : undefined // otherwise it zooms or pans
      begin.current = finger === undefined ? null : { x: finger.clientX, y: finger.clientY }
    },
    onTouchEnd: ({ changedTouches: { 0: finger } }: TouchEvent) => {
      if (begin.current === null || finger === undefined) return
      const [along, across] = [begin.current.x - finger.clientX, begin.current.y - finger.clientY]
      if (Math.abs(along) >= Math.max(SWIPE_PX, 2 * Math.abs(across))) onSwipe(Math.sign(along))
    },
  }
}

interface ShownProps {
  chat: string
  file: ChatFile
  zoom: Zooming
  onSwipe: (by: number) => void
  /** Tells where the file can be saved from, once it is loaded. */
  onLoaded: (url: string | null) => void
}

function Shown({ chat, file, zoom, onSwipe, onLoaded }: ShownProps) {
  const swipe = useSwipe(onSwipe, zoom.scale > 1)
  const { url, content, progress, problem, load } = useFile(chat, file)
  useLayoutEffect(() => onLoaded(url), [url, onLoaded])
  const first = useRef(load) // news of its copies must not start the loading again
  const awaited = isAwaited(file) && url === null
  useEffect(() => void (awaited || first.current()), [awaited])
  const connected = useStore((state) => state.connection === 'open')
  const failed = useRef(false)
  failed.current = problem !== null
  useEffect(() => void (connected && failed.current && first.current()), [connected, file.here])
  const [broken, setBroken] = useState<string>()
  const name = harmlessFileName(file.name)
  const whole = usePicture('opened', isVideo(file) ? null : url, content)
  const preview = usePicture('preview', previewOf(file)) ?? undefined
  const source = whole === undefined ? preview : whole
  const failedToShow = whole === null || (whole !== undefined && whole === broken)
  const decoding = url !== null && whole === undefined && !isVideo(file)
  return (
    <>
      {isVideo(file) && url !== null
        ? <Playing file={file} url={url} className="viewer-picture" />
        : (
          <div className={`viewer-picture viewer-frame ${zoom.scale > 1 ? 'is-enlarged' : ''}`} {...swipe} {...zoom.frameProps}>
            {typeof source === 'string' && source !== broken && (
              <img
                src={source} alt={name} className={whole === undefined ? 'is-preview' : undefined} style={{ transform: zoom.transform }}
                draggable={false} onError={() => setBroken(source)}
              />
            )}
            {failedToShow && <p role="status" className="viewer-broken">{t('This picture can’t be shown. The file may be damaged or too large.')}</p>}
          </div>
        )}
      {(progress !== null || decoding) && !awaited && <progress value={progress ?? undefined} aria-label={t('Loading {name}', { name })} />}
      {!awaited && problem !== null && <p role="status" className="file-problem">{problemText(problem)}</p>}
    </>
  )
}

function Title({ file, said }: { file: ChatFile; said: Said | undefined }) {
  const nameOf = usePersonName()
  const name = inSentence(harmlessFileName(file.name))
  if (said === undefined) return name
  return (
    <>
      <span><bdi>{nameOf(said.author)}</bdi></span>{' '}
      <span className="hint">{dayName(said.sent_at, Date.now())} · {clockTime(said.sent_at)} <ImportedMark of={said} /></span>{' '}
      <span className="visually-hidden">{name}</span>
    </>
  )
}

function Caption({ text = '', tree }: Partial<Said>) {
  if (text === '') return null
  return <div className="viewer-caption" role="group" aria-label={t('Caption')} tabIndex={0} dir={lastDirection({ text, tree })}><MessageText text={text} tree={tree} /></div>
}

function ZoomButtons({ zoom: { scale, by } }: { zoom: Zooming }) {
  return (
    <div className="viewer-pages">
      <IconButton label={t('Zoom out')} keys="-" icon="zoomOut" data-repeats aria-disabled={scale <= 1} onClick={() => by(1 / ZOOM_STEP)} />
      <IconButton label={t('Zoom in')} keys="+" icon="zoomIn" data-repeats aria-disabled={scale >= SCALE_LIMIT} onClick={() => by(ZOOM_STEP)} />
    </div>
  )
}

interface ViewerProps {
  chat: string
  files: readonly ChatFile[]
  /** The message of the picture that is shown. */
  said?: Said | undefined
  /** The number of the picture that is shown; null if the viewer is closed. */
  shown: number | null
  onShow: (next: number | null) => void
  /** More buttons, beside the one that saves. */
  children?: ReactNode
}

/** Shows pictures and videos as large as the window allows. The arrow keys and swipes turn the pages, or move an enlarged picture. */
export function Viewer({ chat, files, said, shown, onShow, children }: ViewerProps) {
  const last = useRef({ at: 0, said }) // stays while the viewer closes
  if (shown !== null) last.current = { at: shown, said }
  const { at } = last.current
  const sent = files[at]
  const file = sent !== undefined && isAwaited(sent) ? reducedOr(sent) : sent
  const zoom = useZoom(shown === null ? undefined : file?.id)
  const [url, setUrl] = useState<string | null>(null)
  const turn = (by: number) => onShow((at + by + files.length) % files.length)
  const turnRight = (by: number) => turn(currentDirection() === 'rtl' ? -by : by)
  useEffect(() => {
    if (shown === null) return undefined
    const pressed = (event: KeyboardEvent) => {
      if (event.ctrlKey || event.metaKey || event.altKey || event.target instanceof HTMLMediaElement) return
      if (zoom.press(event.key)) event.preventDefault()
      else if (event.key === 'ArrowRight') turnRight(1)
      else if (event.key === 'ArrowLeft') turnRight(-1)
    }
    addEventListener('keydown', pressed, true) // the dialog keeps keys to itself
    return () => removeEventListener('keydown', pressed, true)
  })
  if (file === undefined) return null
  return (
    <Dialog open={shown !== null} onClose={() => onShow(null)} title={<Title file={file} said={last.current.said} />} shape="picture">
      <Shown key={file.id} chat={chat} file={file} zoom={zoom} onSwipe={turnRight} onLoaded={setUrl} />
      {sent !== undefined && isAwaited(sent) && <Waits chat={chat} files={[sent]} />}
      <Caption text={last.current.said?.text} tree={last.current.said?.tree} />
      <div className="viewer-tools">
        {files.length > 1 && (
          <div className="viewer-pages">
            <IconButton label={t('Previous picture')} keys="←" icon="back" data-repeats onClick={() => turn(-1)} />
            <span role="status">{t('{n} of {limit}', { n: at + 1, limit: files.length })}</span>
            <IconButton label={t('Next picture')} keys="→" icon="next" data-repeats onClick={() => turn(1)} />
          </div>
        )}
        {!isVideo(file) && <ZoomButtons zoom={zoom} />}
        {url === null && isOnlyPreview(file) ? <Button icon="down" onClick={() => savePreview(file)}>{t('Save preview')}</Button> : (
          <Button icon="down" title={harmlessFileName(file.name)} disabled={url === null} onClick={() => url !== null && save(url, file.save_as ?? file.name)}>
            {t('Save')} ({sizeText(file.size)})
          </Button>
        )}
        {children}
      </div>
    </Dialog>
  )
}

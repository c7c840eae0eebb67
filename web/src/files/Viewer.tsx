import { type ReactNode, type TouchEvent, useEffect, useRef, useState } from 'react'
import type { ChatFile } from '../api/types'
import { useStore } from '../shell/context'
import { harmlessFileName } from '../text/harmless'
import { Button, IconButton } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { fromNode } from '../words/fromNode'
import { currentDirection, t, inSentence } from '../words/words'
import { isVideo } from './kinds'
import { Playing } from './Playing'
import { sizeText } from './size'
import { previewOf, save, useFile } from './useFile'
import { usePicture } from './usePicture'

/** A finger that moves this far sideways turns the page. */
const SWIPE_PX = 56

/** Returns the handlers for swipes. `onSwipe` gets 1 for one to the left, and -1 for one to the right. */
function useSwipe(onSwipe: (by: number) => void) {
  const begin = useRef<{ x: number; y: number }>(null)
  return {
    onTouchStart: ({ touches }: TouchEvent) => {
      const finger = touches.length === 1 && (visualViewport?.scale ?? 1) <= 1 ? touches[0] : undefined // otherwise it zooms or pans
      begin.current = finger === undefined ? null : { x: finger.clientX, y: finger.clientY }
    },
    onTouchEnd: ({ changedTouches: { 0: finger } }: TouchEvent) => {
      if (begin.current === null || finger === undefined) return
      const [along, across] = [begin.current.x - finger.clientX, begin.current.y - finger.clientY]
      if (Math.abs(along) >= Math.max(SWIPE_PX, 2 * Math.abs(across))) onSwipe(Math.sign(along))
    },
  }
}

function Shown({ chat, file, onSwipe, children }: { chat: string; file: ChatFile; onSwipe: (by: number) => void; children: ReactNode }) {
  const swipe = useSwipe(onSwipe)
  const { url, content, progress, problem, load } = useFile(chat, file)
  const first = useRef(load) // news of its copies must not start the loading again
  useEffect(() => void first.current(), [])
  const connected = useStore((state) => state.connection === 'open')
  const failed = useRef(false)
  failed.current = problem !== null
  useEffect(() => void (connected && failed.current && first.current()), [connected])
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
          <div className="viewer-picture" {...swipe}>
            {typeof source === 'string' && source !== broken && <img src={source} alt={name} className={whole === undefined ? 'is-preview' : undefined} onError={() => setBroken(source)} />}
            {failedToShow && <p role="status" className="viewer-broken">{t('This picture can’t be shown. The file may be damaged or too large.')}</p>}
          </div>
        )}
      {(progress !== null || decoding) && <progress value={progress ?? undefined} aria-label={t('Loading {name}', { name })} />}
      {problem !== null && <p role="status" className="file-problem">{fromNode(problem.title)}. {fromNode(problem.detail)}</p>}
      <div className="viewer-pages">
        <Button icon="down" disabled={url === null} onClick={() => url !== null && save(url, file.save_as ?? file.name)}>{t('Save')} ({sizeText(file.size)})</Button>
        {children}
      </div>
    </>
  )
}

interface ViewerProps {
  chat: string
  files: readonly ChatFile[]
  /** The number of the picture that is shown; null if the viewer is closed. */
  shown: number | null
  onShow: (next: number | null) => void
  /** More buttons, beside the one that saves. */
  children?: ReactNode
}

/** Shows pictures and videos as large as the window allows. The arrow keys and swipes turn the pages. */
export function Viewer({ chat, files, shown, onShow, children }: ViewerProps) {
  const last = useRef(0) // stays while the viewer closes
  if (shown !== null) last.current = shown
  const file = files[last.current]
  const turn = (by: number) => onShow((last.current + by + files.length) % files.length)
  const turnRight = (by: number) => turn(currentDirection() === 'rtl' ? -by : by)
  useEffect(() => {
    if (shown === null || files.length < 2) return undefined
    const pressed = (event: KeyboardEvent) => {
      const by = event.key === 'ArrowRight' ? 1 : event.key === 'ArrowLeft' ? -1 : 0
      if (by !== 0 && !(event.target instanceof HTMLMediaElement)) turnRight(by)
    }
    addEventListener('keydown', pressed, true) // the dialog keeps keys to itself
    return () => removeEventListener('keydown', pressed, true)
  })
  if (file === undefined) return null
  return (
    <Dialog open={shown !== null} onClose={() => onShow(null)} title={inSentence(harmlessFileName(file.name))} shape="picture">
      <Shown key={file.id} chat={chat} file={file} onSwipe={turnRight}>{children}</Shown>
      {files.length > 1 && (
        <div className="viewer-pages">
          <IconButton label={t('Previous picture')} keys="←" icon="back" onClick={() => turn(-1)} />
          <span role="status">{t('{n} of {limit}', { n: last.current + 1, limit: files.length })}</span>
          <IconButton label={t('Next picture')} keys="→" icon="next" onClick={() => turn(1)} />
        </div>
      )}
    </Dialog>
  )
}

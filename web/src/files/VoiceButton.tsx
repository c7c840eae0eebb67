import { useEffect, useRef, useState } from 'react'
import { useSession, useStore } from '../state/context'
import { carriesLargeFiles } from '../state/capabilities'
import { IconButton } from '../ui/Button'
import { soon } from '../ui/later'
import { t } from '../words/words'
import { Bars } from './Bars'
import { MAX_MAILED } from './limit'
import { microphoneProblem, type Progress, record } from './recording'
import { setAskBeforeLeaving } from '../ui/leaving'
import { attach } from './uploads'

export { canRecord } from './recording'

const RecorderTime = soon(async () => (await import('./RecorderTime')).RecorderTime)

/** So many of the latest levels fill the widest field. */
const SHOWN_LEVELS = 150

/** What becomes of a recording. */
type Ending = 'keep' | 'send' | 'discard'

/** One recording. `stop` is missing while the browser asks the user for the microphone. */
interface Take {
  ending: Ending
  stop?: () => void
  /** The field is gone: another chat is open. */
  abandoned?: boolean
}

interface VoiceButtonProps {
  chat: string
  /** Called when the recorder has closed, with or without a recording. */
  onAttached: () => void
  /** Sends what is attached. */
  onSend: () => void
}

/** Records a voice message. It is sent at once, or attached, so that the user can listen to it first. */
export function VoiceButton(props: VoiceButtonProps) {
  const session = useSession()
  const maxBytes = useStore((state) => carriesLargeFiles(state, state.rooms[props.chat]?.chat)) ? Infinity : MAX_MAILED
  const mailLimit = useStore((state) => Math.min(...(state.rooms[props.chat]?.chat.members ?? []).map((member) => member.mail_limit ?? Infinity)))
  const latest = useRef(props)
  latest.current = props
  const current = useRef<Take>(null)
  const [shown, setShown] = useState<{ progress: Progress; levels: number[] } | null>(null)
  const recording = shown !== null
  useEffect(() => {
    setAskBeforeLeaving(current, recording)
    return () => setAskBeforeLeaving(current, false)
  }, [recording])
  const end = (ending: Ending) => {
    if (current.current === null) return
    current.current.ending = ending
    current.current.stop?.()
  }
  useEffect(() => () => { // what was said until then is not lost
    if (current.current === null) return
    current.current.abandoned = true
    current.current.stop?.()
  }, [])

  const start = async () => {
    if (current.current !== null) return
    const { chat } = props
    const own: Take = { ending: 'keep' }
    current.current = own
    try {
      own.stop = await record({
        onLevels: (levels, progress) => setShown({ progress, levels: levels.slice(-SHOWN_LEVELS).map(({ level }) => level) }),
        isDiscarded: () => own.ending === 'discard',
        onEnd: (recorded) => {
          current.current = null
          setShown(null)
          if (recorded !== null && own.ending !== 'discard') attach(chat, [recorded.file], recorded.sound)
          // One that not everybody would get stays attached, with a warning.
          if (recorded !== null && own.ending === 'send' && recorded.file.size <= mailLimit) latest.current.onSend()
          if (own.abandoned !== true) requestAnimationFrame(latest.current.onAttached) // the field is hidden until then
        },
      }, maxBytes, Math.min(maxBytes, mailLimit) < Infinity)
    } catch (error) {
      current.current = null
      return session.report(microphoneProblem(error))
    }
    if (own.stop === undefined) current.current = null
    else if (own.abandoned === true) end('discard')
    else setShown({ progress: { ms: 0, bytes: 0, measuredMs: 0 }, levels: [] })
  }

  if (shown === null) return <IconButton label={t('Record a voice message')} icon="microphone" className="composer-voice" onClick={() => void start()} />
  return (
    <div
      className="recorder" role="group" aria-label={t('Recording')}
      onKeyDown={(event) => {
        if (event.key !== 'Escape') return
        event.preventDefault()
        end('discard')
      }}
    >
      <IconButton label={t('Discard the recording')} keys="Esc" icon="trash" className="composer-voice" onClick={() => end('discard')} />
      <RecorderTime chat={props.chat} progress={shown.progress} maxBytes={maxBytes} mailLimit={mailLimit} />
      <Bars levels={[...Array<number>(SHOWN_LEVELS - shown.levels.length).fill(0), ...shown.levels]} played={1} fit="xMaxYMid slice" />
      <IconButton label={t('Stop recording')} icon="stop" className="composer-voice recorder-stop" autoFocus onClick={() => end('keep')} />
      <IconButton label={t('Send')} icon="send" className="composer-send" onClick={() => end('send')} />
    </div>
  )
}

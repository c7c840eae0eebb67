import { type ReactNode, type SyntheticEvent, useEffect, useId, useMemo } from 'react'
import { useSession } from '../state/context'
import { selectedRoom } from '../state/state'
import { Button, IconButton } from '../ui/Button'
import { t } from '../words/words'
import { Bars } from './Bars'
import { fileLabel, lengthText, playingTime } from './kinds'
import { closeVoice, nextSpeed, pauseVoice, playback, playVoice, seekVoice, showVoice, supplyVoice, usePlayback } from './playback'
import type { Loaded } from './useFile'
import { barsOf, type Sound } from './waveform'

const BARS = 32

/** The list of messages would take the slider's keys and swipes for its own. */
const keep = (event: SyntheticEvent) => event.stopPropagation()
const SLIDER_KEYS = new Set(['ArrowUp', 'ArrowDown', 'Home', 'End'])

interface VoicePlayerProps {
  /** It has an id once it is sent. */
  sound: Sound & { id?: string }
  source: Pick<Loaded, 'url' | 'content' | 'progress' | 'load' | 'stop'>
  /** What is offered if the browser cannot play it. */
  instead?: ReactNode
}

/** Shows a voice message of the open chat. Its length is the one that its sender has measured: what browsers record often has none. */
export function VoicePlayer({ sound, source, instead }: VoicePlayerProps) {
  const { store } = useSession()
  const unsent = useId()
  const key = sound.id ?? unsent
  const isCurrent = usePlayback(() => playback.current()?.key === key)
  const playing = usePlayback(() => playback.plays(key))
  const { time, measured, failed } = usePlayback(() => playback.progress(key))
  const rate = usePlayback(playback.speed)
  const bars = useMemo(() => barsOf(sound.waveform, BARS), [sound.waveform])
  const length = sound.duration_ms === undefined ? measured : sound.duration_ms / 1000
  const content = source.content ?? source.url
  useEffect(() => showVoice(key), [key])
  useEffect(() => {
    if (isCurrent && content !== null) supplyVoice(key, content)
  }, [key, isCurrent, content])

  const toggle = async () => {
    if (playing) {
      pauseVoice()
      return source.stop()
    }
    const room = selectedRoom(store.get())
    const voice = { key, sound, chat: room?.chat.id ?? null, message: room?.messages.find(({ files }) => files?.some(({ id }) => id === key)) }
    playVoice(voice)
    if ((await source.load()) === null && playback.current() === voice) closeVoice()
  }
  if (failed) {
    return (
      <>
        <p className="voice-failed" role="status">{t('This browser can’t play this voice message.')}</p>
        <Button look="quiet" onClick={() => void toggle()}>{t('Try again')}</Button>
        {instead}
      </>
    )
  }
  const name = fileLabel({ ...sound, voice: true, name: '', type: '' })
  const end = Math.max(1, Math.round(length))
  const total = length === 0 ? '' : lengthText(length * 1000)
  return (
    <div className="voice" dir="ltr">
      <IconButton className="voice-play" label={playing ? t('Pause {name}', { name }) : t('Play {name}', { name })} icon={playing ? 'pause' : 'play'} onClick={() => void toggle()} />
      <span className={source.progress === null ? 'voice-wave' : 'voice-wave is-loading'}>
        <Bars levels={bars} played={length === 0 ? 0 : time / length} />
        <input
          type="range" min={0} max={end} step={end > 100 ? 5 : 1} value={Math.min(end, Math.round(time))} disabled={length === 0}
          aria-label={t('Position in the voice message')} aria-valuetext={t('{time} of {length}', { time: playingTime(time), length: total })}
          onChange={(event) => seekVoice(key, Math.min(length, event.target.valueAsNumber))}
          onPointerDown={keep} onKeyDown={(event) => SLIDER_KEYS.has(event.key) && keep(event)}
        />
      </span>
      <span className="voice-time">{playing || time > 0 ? playingTime(time) : total}</span>
      <button type="button" className="voice-speed" data-repeats aria-label={t('Speed: {n}×', { n: rate })} onClick={nextSpeed}><span>{t('{n}×', { n: rate })}</span></button>
    </div>
  )
}

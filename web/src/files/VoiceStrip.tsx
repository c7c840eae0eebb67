import { useEffect } from 'react'
import type { Chat } from '../api/types'
import { useChatTitle, useSession, useStore } from '../state/context'
import type { State } from '../state/state'
import { IconButton } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'
import { fileLabel, playingTime } from './kinds'
import { closeVoice, pauseVoice, playback, playVoice, usePlayback, type Voice } from './playback'

/** Whether the page no longer has a voice message to show. */
function isGone({ gate, quit, rooms }: State, { chat, message }: Voice): boolean {
  const room = rooms[chat ?? '']
  if (gate.kind !== 'ready' || quit || room === undefined) return true
  const hasDisappeared = Date.parse(message?.expires_at ?? '') <= Date.now()
  return hasDisappeared || room.messages.some(({ id, deleted }) => id === message?.id && deleted === true)
}

function Strip({ chat, voice }: { chat: Chat; voice: Voice }) {
  const session = useSession()
  const title = useChatTitle(chat)
  const playing = usePlayback(() => playback.plays(voice.key))
  const { time } = usePlayback(() => playback.progress(voice.key))
  const name = fileLabel({ ...voice.sound, voice: true, name: '', type: '' })
  return (
    <section className="call-strip" aria-label={t('Voice message')} data-region tabIndex={-1}>
      <button type="button" className="call-back" title={t('Go to the voice message')} onClick={() => session.select(chat.id)}>
        <Icon name="microphone" />
        <span className="visually-hidden">{t('Go to the voice message')}: </span>
        <bdi>{title}</bdi>
      </button>
      <p className="call-words"><span className="call-status">{playingTime(time)}</span></p>
      <div className="call-buttons">
        <IconButton label={playing ? t('Pause {name}', { name }) : t('Play {name}', { name })} icon={playing ? 'pause' : 'play'} onClick={() => (playing ? pauseVoice() : playVoice(voice))} />
        <IconButton label={t('Stop playing')} icon="close" onClick={closeVoice} />
      </div>
    </section>
  )
}

/** The controls of a voice message that plays while its own player is not shown. */
export function VoiceStrip() {
  const { store } = useSession()
  const voice = usePlayback(playback.unseen)
  const chat = useStore(({ rooms }) => rooms[voice?.chat ?? '']?.chat)
  useEffect(() => store.subscribe(() => {
    const current = playback.current()
    if (current !== null && isGone(store.get(), current)) closeVoice()
  }), [store])
  return voice === null || chat === undefined ? null : <Strip chat={chat} voice={voice} />
}

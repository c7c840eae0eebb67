import { useEffect, useRef, useState } from 'react'
import type { Chat } from '../api/types'
import { useChatTitle } from '../state/context'
import { displayName } from '../text/namesakes'
import { IconButton } from '../ui/Button'
import { useLayer } from '../ui/layers'
import { t } from '../words/words'
import { CallTroubles } from './CallTroubles'
import { CallStatus, HangUpButton, MediaButtons } from './Controls'
import { DevicesDialog } from './DevicesDialog'
import type { OwnCallState } from './ownCall'
import { SwitchCamera } from './SwitchCamera'
import { Tiles } from './Tiles'

interface CallPanelProps {
  chat: Chat
  names: Map<string, string>
  own: OwnCallState
}

/** Lets the call fill the page, and the page the screen where the browser can. Dialogs and notices then still show. */
function useFullScreen(): [boolean, (full: boolean) => void] {
  const [full, setFull] = useState(false)
  useLayer(full, () => setFull(false))
  useEffect(() => {
    if (!full) return undefined
    const stop = new AbortController()
    document.documentElement.requestFullscreen?.().catch(() => undefined)
    document.addEventListener('fullscreenchange', () => document.fullscreenElement === null && setFull(false), stop)
    return () => {
      stop.abort()
      if (document.fullscreenElement) document.exitFullscreen().catch(() => undefined)
    }
  }, [full])
  return [full, setFull]
}

/** The call that the user is in, in its own chat on a wide screen. */
export function CallPanel(props: CallPanelProps) {
  const { chat, names, own } = props
  const title = useChatTitle(chat)
  const [full, setFull] = useFullScreen()
  const [choosing, setChoosing] = useState(false)
  const panel = useRef<HTMLElement>(null)
  useEffect(() => {
    if (document.activeElement === document.body) panel.current?.focus() // the button that began it is gone
  }, [])
  const forwarder = own.view?.forwarder
  return (
    <section
      ref={panel} className={full ? 'call call-full' : 'call'} aria-label={t('Call')} data-phase={own.phase} data-forwarder={forwarder?.device}
      data-region tabIndex={-1} onKeyDown={({ key }) => key === 'Escape' && !choosing && setFull(false)}
    >
      {full && <h1 className="visually-hidden">{title}</h1>}
      {/* Above the tiles, whose height depends on the other callers: a button must not move during a click. */}
      <div className="call-toolbar">
        <p className="call-words">
          <CallStatus own={own} />
          {forwarder !== undefined && (
            <span className="call-forwarder" title={t('One device passes the call on to the others. If it leaves, the next takes over.')}>
              {forwarder.device === chat.me ? t('through this device') : t('through {name}', { name: displayName(names, forwarder) })}
            </span>
          )}
        </p>
        <div className="call-buttons">
          <MediaButtons own={own} />
          {own.picture === 'camera' && own.preview !== null && <SwitchCamera preview={own.preview} />}
          <IconButton label={t('Call settings')} icon="settings" aria-haspopup="dialog" onClick={() => setChoosing(true)} />
          <IconButton label={full ? t('Exit full screen') : t('Full screen')} icon={full ? 'shrink' : 'expand'} onClick={() => setFull(!full)} />
          <HangUpButton />
        </div>
      </div>
      <CallTroubles {...props} />
      <Tiles {...props} />
      <DevicesDialog open={choosing} onClose={() => setChoosing(false)} />
    </section>
  )
}

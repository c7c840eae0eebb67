import { usePicture } from '../files/usePicture'
import { useState } from 'react'
import type { App, ChatFile, Message } from '../api/types'
import { useCan, useSession } from '../state/context'
import { harmlessLine, harmlessName } from '../text/harmless'
import { Button } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'
import { appName } from './name'

/** What the app says of itself, in its own words. */
function About({ app, onOpen }: { app: App; onOpen: (place: string) => void }) {
  return (
    <>
      {app.notes?.map((note) => (
        <p key={`${note.by.device}${note.sent_at}${note.text}`} className="app-note">
          <bdi>{harmlessName(note.by.name)}</bdi>:{' '}
          {note.href === undefined ? <bdi>{harmlessLine(note.text)}</bdi> : <button type="button" className="app-place" onClick={() => onOpen(note.href ?? '')}><bdi>{harmlessLine(note.text)}</bdi></button>}
        </p>
      ))}
      {app.pending !== undefined && <p className="app-note app-waiting">{t('{n} changes wait until someone is online', { n: app.pending })}</p>}
      {app.full === true && <p className="app-note">{t('This app is full. Send it again to go on.')}</p>}
    </>
  )
}

/** The name of an app, after that of the document that people edit in it. */
export function titleOf({ name, document }: App): string {
  return document === undefined ? appName(name) : `${harmlessName(document)} – ${appName(name)}`
}

/** The mini app in a message, with its icon, its name and how things stand in it. */
export function AppCard({ message, app, file }: { message: Message; app: App; file: ChatFile }) {
  const session = useSession()
  const [starting, setStarting] = useState(false)
  const hasApps = useCan('mini_apps')
  const canRun = hasApps && message.state_missing !== true
  const whyNot = hasApps ? t('This device lacks what was done here before you joined, so you can’t open it.') : t('Mini apps don’t run in a browser.')
  const start = async (place?: string) => {
    setStarting(true)
    await session.attempt(session.api.startApp(message.chat, message.id).then((run) => session.store.dispatch({ type: 'app', app: { message, place, ...run } })))
    setStarting(false)
  }
  const [used, name] = [app.serial > 0, appName(app.name)]
  const label = used ? t('Open {name}', { name }) : t('Start {name}', { name })
  return (
    <div className="app-card">
      <AppIcon preview={file.preview} />
      <p className="app-title">
        <bdi className="app-name">{titleOf(app)}</bdi>
        {app.summary !== undefined && <bdi className="app-summary">{harmlessLine(app.summary)}</bdi>}
      </p>
      {canRun && <Button look="primary" disabled={starting} aria-label={label} onClick={() => void start()}>{starting ? t('Starting…') : used ? t('Open') : t('Start')}</Button>}
      {canRun ? <About app={app} onOpen={(place) => void start(place)} /> : <p className="app-note">{whyNot}</p>}
    </div>
  )
}

function AppIcon({ preview }: { preview?: string }) {
  const source = usePicture('preview', preview && `data:image/png;base64,${preview}`)
  return typeof source === 'string' ? <img className="app-icon" src={source} alt="" /> : <Icon name="play" className="app-icon" />
}

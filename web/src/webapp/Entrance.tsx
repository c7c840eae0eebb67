/** The screens on which a visitor says what they have come for, and who they are. */
import { useState } from 'react'
import { keepsList } from '../server/trust'
import { Button } from '../ui/Button'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
import { t } from '../words/words'
import { findInvitation, type Invitation } from './invite'
import { mayBeEvicted } from './persistence'
import { Inviter, DownloadBar, OpenInDemes, Refusal, Screen } from './screens'
import { hasSetupLink } from './setupLink'

/** What the user wants once the node runs. `open` is just to see their chats. */
export type Wish = { kind: 'join'; link: string } | { kind: 'setup'; link: string } | { kind: 'start' } | { kind: 'restore' } | { kind: 'open' }

/** The node's limits, in characters. */
const MAX_NAME = 64
const MAX_TITLE = 100

export function Invited({ invitation: { link, inviter }, mayRestore = false, onChoose }: { invitation: Invitation; mayRestore?: boolean; onChoose: (wish: Wish) => void }) {
  return (
    <Screen title="You’re invited to a chat" sentence="DeMes is a private group chat that needs no sign-up.">
      <Inviter name={inviter} />
      <Button look="primary" onClick={() => onChoose({ kind: 'join', link })}>{t('Join in this browser')}</Button>
      <OpenInDemes link={link} />
      {mayRestore && <Button look="quiet" onClick={() => onChoose({ kind: 'restore' })}>{t('I already use DeMes')}</Button>}
    </Screen>
  )
}

function PasteInvite({ onChoose, onBack }: { onChoose: (wish: Wish) => void; onBack: () => void }) {
  const [text, setText] = useState('')
  const [refused, setRefused] = useState<Invitation | 'no invite' | null>(null)
  const submit = () => {
    const invitation = findInvitation(text)
    if (invitation?.problem === null) onChoose({ kind: 'join', link: invitation.link })
    else if (hasSetupLink(text)) onChoose({ kind: 'setup', link: text })
    else setRefused(invitation ?? 'no invite')
  }
  if (refused === 'no invite') return <Refusal why={refused} invitation={null} onSkip={onBack} />
  if (refused?.problem) return <Refusal why={refused.problem} invitation={refused} onSkip={onBack} />
  return (
    <Screen title="Paste an invite">
      <Form isIncomplete={text.trim() === ''} onSubmit={submit}>
        <Field label={t('Invite link')} dir="ltr" value={text} onChange={setText} autoComplete="off" spellCheck={false} autoFocus />
        <Submit>{t('Continue')}</Submit>
      </Form>
      <Button look="quiet" onClick={onBack}>{t('Back')}</Button>
    </Screen>
  )
}

/** The first screen of a visitor without an invitation. */
export function Visitor({ onChoose }: { onChoose: (wish: Wish) => void }) {
  const [pasting, setPasting] = useState(false)
  if (pasting) return <PasteInvite onChoose={onChoose} onBack={() => setPasting(false)} />
  return (
    <Screen title="DeMes in your browser" sentence="DeMes is a private group chat that needs no sign-up.">
      <Button look="primary" onClick={() => onChoose({ kind: 'start' })}>{t('Start a chat')}</Button>
      <Button onClick={() => setPasting(true)}>{t('Paste an invite')}</Button>
      <Button look="quiet" onClick={() => onChoose({ kind: 'restore' })}>{t('I already use DeMes')}</Button>
    </Screen>
  )
}

/** What a new user has entered. Submitting it is their consent to relays. */
export interface Introduction {
  name: string
  /** Of the chat that they start; empty if they join one. */
  title: string
}

/** Asks for the user's name while the program is downloaded. */
export function NameForm({ starts, byServer = false, onSubmit }: { starts: boolean; byServer?: boolean; onSubmit: (introduction: Introduction) => void }) {
  const [name, setName] = useState('')
  const [title, setTitle] = useState(starts && byServer ? t('Family') : '')
  const isComplete = name.trim() !== '' && (!starts || title.trim() !== '')
  const submit = () => onSubmit({ name: name.trim(), title: title.trim() })
  return (
    <Screen title={starts ? 'Start a chat' : 'Join a chat'}>
      <Form isIncomplete={!isComplete} onSubmit={submit}>
        <Field label={t('Your name')} value={name} onChange={setName} maxLength={MAX_NAME} autoComplete="nickname" autoFocus />
        {starts && <Field label={t('Chat name')} placeholder={t('Saturday hike')} value={title} onChange={setTitle} maxLength={MAX_TITLE} autoComplete="off" />}
        <div id="consent" className="stack">
          <p className="hint">
            {byServer
              ? t('Messages travel, encrypted, through this chat’s own server, which sees your IP address, and when and how much is sent.')
              : t('Messages travel, encrypted, through public servers run by others, which see your IP address, and when and how much is sent.')}
          </p>
          {byServer && <p className="hint">{keepsList()}</p>}
          {starts && !byServer && <p className="hint">{t('If you have a server of your own, open its setup link instead.')}</p>}
          <p className="hint">{t('In a browser, DeMes comes from a website. Whoever controls that site could read this chat.')}</p>
          {mayBeEvicted.useValue() && <p className="hint"><strong>{t('This browser may delete your chats. A private window always does.')}</strong></p>}
        </div>
        <Submit aria-describedby="consent">{starts ? t('Agree and start') : t('Agree and join')}</Submit>
      </Form>
      <DownloadBar />
    </Screen>
  )
}

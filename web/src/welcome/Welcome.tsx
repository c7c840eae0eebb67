import { useEffect, useState } from 'react'
import { AutostartCheck, AutostartOffer } from '../desktop/Autostart'
import { QuitButton } from '../desktop/Quit'
import { useCan, useSession, useStore } from '../state/context'
import { Form, Submit } from '../ui/Form'
import { Returning } from './Returning'
import { WaitingJoins } from './WaitingJoins'
import { forgetInvite } from '../state/opening'
import { harmlessName } from '../text/harmless'
import { Avatar } from '../ui/Avatar'
import { Button } from '../ui/Button'
import { Field } from '../ui/Field'
import { Logo } from '../ui/Logo'
import { useLastValue } from '../ui/useLastValue'
import { tRich, t } from '../words/words'
import { JoinForm } from './JoinForm'
import { JoinProgress } from './JoinProgress'
import { Recovered } from './Recovered'
import { RestoreDialog } from './RestoreDialog'
import { restoring } from './restoring'
import { StartForm } from './StartForm'
import { useInviteCatcher } from './useInviteCatcher'

function NameStep({ name, onDone }: { name: string; onDone: () => void }) {
  const session = useSession()
  const [next, setNext] = useState(name)
  const changeName = useInviteCatcher(setNext)
  const save = async () => {
    if (await session.rename(next.trim())) onDone() // also the same name: that confirms it
  }
  return (
    <Form className="card" isIncomplete={next.trim() === ''} onSubmit={save}>
      <Field
        label={t('What’s your name?')}
        value={next}
        onChange={changeName}
        hint={t('Other members see this name.')}
        autoComplete="nickname"
        onFocus={(event) => event.target.select()}
        autoFocus
      />
      <Submit>{t('Continue')}</Submit>
    </Form>
  )
}

interface ChooseProps {
  account: string
  name: string
  onRename: () => void
  onDeviceLink: (words: string) => void
}

function ChooseStep({ account, name, onRename, onDeviceLink }: ChooseProps) {
  const invited = useLastValue(useStore((state) => state.invitedBy)) !== null
  const isJoining = useStore((state) => state.join !== null)
  const choices = [
    !isJoining && <section key="start" className="card choice">
      <h2>{t('Start a chat')}</h2>
      <p className="hint">{t('Give it a name, then invite people.')}</p>
      <StartForm />
    </section>,
    <section key="join" className="card choice">
      <h2>{t('Join a chat')}</h2>
      {!isJoining && <p className="hint">{invited ? t('Your invite link is filled in.') : t('Did someone send you an invite link?')}</p>}
      <JoinForm onDeviceLink={onDeviceLink} />
    </section>,
  ]
  return (
    <>
      <p className="welcome-me">
        <Avatar account={account} name={name} size="small" />
        <span>{tRich('You’re {name}', { name: <bdi><strong>{name}</strong></bdi> })}</span>
        <Button look="quiet" onClick={onRename}>{t('Change')}</Button>
      </p>
      <AutostartOffer />
      <div className="choices">{invited ? choices.toReversed() : choices}</div>
    </>
  )
}

/** Hands on the link that the page was opened with, if it is for a new device and no invite. */
function useScannedDeviceLink(onDeviceLink: (link: string) => void): void {
  const session = useSession()
  const link = useStore((state) => state.invitedBy)
  useEffect(() => {
    if (link === null) return
    session.inBackground(session.api.pasted(link).then((kind) => {
      if (kind !== 'device' || session.store.get().invitedBy !== link) return
      forgetInvite(session.store)
      onDeviceLink(link)
    }))
  }, [session, link, onDeviceLink])
}

/** The first screen: asks for a name, then offers to start or join a chat. */
export function Welcome() {
  const node = useStore((state) => state.node)
  const [renaming, setRenaming] = useState(false)
  const begin = restoring.useValue()
  useScannedDeviceLink(restoring.set)
  const join = useStore((state) => state.join)
  const canConnect = useCan('connections')
  const hasNewInvite = useStore((state) => state.invitedBy !== null)
  const isGuestInBrowser = !canConnect && join !== null && !hasNewInvite // they have chosen at the entrance
  if (node === null) return null
  const choosing = !renaming && node.name !== '' && node.name_guessed !== true
  return (
    <main className="welcome">
      <header className="welcome-head">
        <Logo className="logo logo-large" />
        <h1>DeMes</h1>
        <p>{canConnect ? t('Private group chat, hosted by its members. No server, no sign-up.') : t('DeMes is a private group chat that needs no sign-up.')}</p>
      </header>
      <WaitingJoins beside={join?.join} />
      <Recovered />
      <Returning />
      {isGuestInBrowser ? (
        <div className="card"><JoinProgress join={join} /></div>
      ) : choosing ? (
        <ChooseStep account={node.account} name={harmlessName(node.name)} onRename={() => setRenaming(true)} onDeviceLink={restoring.set} />
      ) : (
        <NameStep name={node.name} onDone={() => setRenaming(false)} />
      )}
      {!isGuestInBrowser && <Button icon="system" onClick={() => restoring.set('')}>{t('I already use DeMes')}</Button>}
      <RestoreDialog begin={begin} onClose={() => restoring.set(null)} />
      <div className="welcome-foot">
        <AutostartCheck />
        <QuitButton />
      </div>
    </main>
  )
}

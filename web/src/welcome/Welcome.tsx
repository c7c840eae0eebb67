import { type FormEvent, useState } from 'react'
import { useSession, useStore } from '../shell/context'
import { Returning } from '../shell/Returning'
import { harmlessName } from '../text/harmless'
import { Avatar } from '../ui/Avatar'
import { Button } from '../ui/Button'
import { Field } from '../ui/Field'
import { Logo } from '../ui/Logo'
import { tRich, t } from '../words/words'
import { JoinForm } from './JoinForm'
import { Recovered } from './Recovered'
import { RestoreDialog } from './RestoreDialog'
import { StartForm } from './StartForm'

function NameStep({ name, onDone }: { name: string; onDone: () => void }) {
  const session = useSession()
  const [next, setNext] = useState(name)
  const save = async (event: FormEvent) => {
    event.preventDefault()
    if (next.trim() === name || (await session.rename(next.trim()))) onDone()
  }
  return (
    <form className="card" onSubmit={(event) => void save(event)}>
      <Field
        label={t('What’s your name?')}
        value={next}
        onChange={setNext}
        autoComplete="nickname"
        autoFocus
      />
      <Button look="primary" type="submit" disabled={next.trim() === ''}>{t('Continue')}</Button>
    </form>
  )
}

function ChooseStep({ account, name, onRename }: { account: string; name: string; onRename: () => void }) {
  const [restoring, setRestoring] = useState<string | null>(null) // what is entered so far
  return (
    <>
      <p className="welcome-me">
        <Avatar account={account} name={name} size="small" />
        <span>{tRich('You’re {name}', { name: <bdi><strong>{name}</strong></bdi> })}</span>
        <Button look="quiet" onClick={onRename}>{t('Change')}</Button>
      </p>
      <div className="choices">
        <section className="card choice">
          <h2>{t('Start a chat')}</h2>
          <p className="hint">{t('Give it a name, then invite people.')}</p>
          <StartForm />
        </section>
        <section className="card choice">
          <h2>{t('Join a chat')}</h2>
          <p className="hint">{t('Did someone send you an invite link?')}</p>
          <JoinForm onDeviceLink={setRestoring} />
        </section>
      </div>
      <Button icon="system" onClick={() => setRestoring('')}>{t('I already use DeMes')}</Button>
      <RestoreDialog begin={restoring} onClose={() => setRestoring(null)} />
    </>
  )
}

/** The first screen: asks for a name, then offers to start or join a chat. */
export function Welcome() {
  const node = useStore((state) => state.node)
  const [named, setNamed] = useState<boolean | null>(null)
  if (node === null) return null
  const choosing = named ?? node.name !== ''
  return (
    <main className="welcome">
      <header className="welcome-head">
        <Logo className="logo logo-large" />
        <h1>DeMes</h1>
        <p>{t('Private group chat, hosted by its members. No server, no sign-up.')}</p>
      </header>
      <Recovered />
      <Returning />
      {choosing ? (
        <ChooseStep account={node.account} name={harmlessName(node.name)} onRename={() => setNamed(false)} />
      ) : (
        <NameStep name={node.name} onDone={() => setNamed(true)} />
      )}
    </main>
  )
}

import { useEffect, useState } from 'react'
import { useCan, useSession, useStore } from '../state/context'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
import { t } from '../words/words'
import { JoinProgress } from './JoinProgress'

/** `onDeviceLink` takes what is no invite but a link to the user's own account. */
export function JoinForm({ onDeviceLink, onDone }: { onDeviceLink?: (words: string) => void; onDone?: () => void }) {
  const session = useSession()
  const join = useStore((state) => state.join)
  const invitedBy = useStore((state) => state.invitedBy)
  const [words, setWords] = useState(invitedBy ?? '')
  useEffect(() => {
    if (invitedBy === null) return
    setWords(invitedBy)
    session.stopFollowingJoin() // the progress of an earlier link would hide this one
  }, [session, invitedBy])
  const canConnect = useCan('connections')
  const submit = async () => {
    // If the node cannot be asked, joining says why.
    if (onDeviceLink !== undefined && (await session.api.pasted(words).catch(() => undefined)) === 'device') return onDeviceLink(words)
    if (await session.join({ link: words })) onDone?.() // the chat may be the one that is open already
  }
  if (join !== null) return <JoinProgress join={join} />
  return (
    <Form className="stack" isIncomplete={words.trim() === ''} onSubmit={submit}>
      <Field
        label={t('Invite link')}
        hint={t('Paste the link or the whole message.')}
        dir="ltr"
        placeholder={canConnect ? 'demes://join#…' : 'https://…'}
        value={words}
        onChange={setWords}
        autoComplete="off"
        spellCheck={false}
      />
      <Submit>{t('Join')}</Submit>
    </Form>
  )
}

import { type FormEvent, useState } from 'react'
import { HistorySwitch } from '../members/HistoryChoice'
import { KnownPeople } from '../members/KnownPeople'
import { useSession } from '../state/context'
import { Button } from '../ui/Button'
import { Field } from '../ui/Field'
import { t } from '../words/words'
import { useInviteCatcher } from './useInviteCatcher'

/** Creates a group, with the people whom the user selects. */
export function StartForm({ onDone }: { onDone?: () => void }) {
  const session = useSession()
  const [title, setTitle] = useState('')
  const changeTitle = useInviteCatcher(setTitle)
  const [people, setPeople] = useState<string[]>([])
  const toggle = (account: string) => setPeople(people.includes(account) ? people.filter((each) => each !== account) : [...people, account])
  const [history, setHistory] = useState(false)
  const [busy, setBusy] = useState(false)
  const create = async (event: FormEvent) => {
    event.preventDefault()
    setBusy(true)
    if (await session.createChat(title.trim(), people, history)) onDone?.()
    setBusy(false)
  }
  return (
    <form className="stack" onSubmit={(event) => void create(event)}>
      <Field
        label={t('Chat name')}
        placeholder={t('Saturday hike')}
        value={title}
        onChange={changeTitle}
        autoComplete="off"
      />
      <KnownPeople title={t('Add people you know')} label={(name) => t('Add {name}', { name })} selected={people} onChoose={toggle} />
      <HistorySwitch isOn={history} onChange={setHistory} />
      <Button look="primary" type="submit" disabled={busy || title.trim() === ''}>{t('Create chat')}</Button>
    </form>
  )
}

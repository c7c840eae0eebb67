import { useState } from 'react'
import { HistorySwitch } from '../members/HistoryChoice'
import { KnownPeople } from '../members/KnownPeople'
import { useSession } from '../state/context'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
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
  const create = async () => {
    if (await session.createChat(title.trim(), people, history)) onDone?.()
  }
  return (
    <Form className="stack" isIncomplete={title.trim() === ''} onSubmit={create}>
      <Field
        label={t('Chat name')}
        placeholder={t('Saturday hike')}
        value={title}
        onChange={changeTitle}
        autoComplete="off"
      />
      <KnownPeople title={t('Add people you know')} label={(name) => t('Add {name}', { name })} selected={people} onChoose={toggle} />
      <HistorySwitch isOn={history} onChange={setHistory} />
      <Submit>{t('Create chat')}</Submit>
    </Form>
  )
}

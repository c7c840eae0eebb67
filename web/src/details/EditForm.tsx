import { useId, useState } from 'react'
import { useRequest } from '../account/useRequest'
import type { Chat } from '../api/types'
import { useSession } from '../state/context'
import { directionOfField } from '../text/direction'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'

/** The node's limit, in characters. */
const MAX_DESCRIPTION = 2000

/** Changes a group's name and description. A field that the user has not touched follows the chat, and is not saved. */
export function EditForm({ chat, onDone }: { chat: Chat; onDone: () => void }) {
  const session = useSession()
  const id = useId()
  const [typed, setTyped] = useState<{ title?: string; description?: string }>({})
  const { title = chat.title, description = chat.description ?? '' } = typed
  const { problem, run } = useRequest()
  const isTooLong = [...description.trim()].length > MAX_DESCRIPTION
  const obstacle = isTooLong ? t('A description has at most {n} characters.', { n: MAX_DESCRIPTION }) : undefined
  const save = () => run(async () => {
    const changes = { title: typed.title?.trim(), description: typed.description?.trim() }
    if (Object.keys(typed).length > 0) {
      await session.api.changeChat(chat.id, changes)
      if (chat.mode === 'provisional') session.toast(t('The group changes when more members are online'))
    }
    onDone()
  })
  return (
    <Form className="stack edit-group" isIncomplete={title.trim() === ''} obstacle={obstacle} onSubmit={save}>
      <Field label={t('Chat name')} value={title} onChange={(value) => setTyped({ ...typed, title: value })} autoComplete="off" />
      <div className="field">
        <label htmlFor={id}>{t('Description')}</label>
        <textarea
          id={id} className="input description-field" rows={3} value={description} dir={directionOfField(description)}
          placeholder={t('What is this chat about?')} onChange={(event) => setTyped({ ...typed, description: event.target.value })}
        />
      </div>
      <ProblemText problem={problem} />
      <Submit>{t('Save')}</Submit>
    </Form>
  )
}

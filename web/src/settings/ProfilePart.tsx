import { useState } from 'react'
import type { Node } from '../api/types'
import { OwnPictureButtons } from '../members/OwnPicture'
import { useSession } from '../state/context'
import { harmlessName } from '../text/harmless'
import { Avatar } from '../ui/Avatar'
import { Field } from '../ui/Field'
import { Fold } from '../ui/Fold'
import { Form, Submit } from '../ui/Form'
import { t } from '../words/words'

function RenameForm({ name }: { name: string }) {
  const session = useSession()
  const [typed, setTyped] = useState<string | null>(null)
  const next = (typed ?? name).trim()
  const canSave = next !== '' && next !== name
  const save = async () => {
    if (!canSave) return
    const isSaved = await session.rename(next)
    if (!isSaved) return
    setTyped(null)
    session.toast(t('Your name is changed'))
  }
  return (
    <Form className="stack" isIncomplete={next === ''} onSubmit={save}>
      <Field label={t('Your name')} hint={t('Other members see this name.')} value={typed ?? name} onChange={setTyped} autoComplete="off" />
      <Submit look={canSave ? 'primary' : 'plain'}>{t('Save')}</Submit>
    </Form>
  )
}

/** The user's picture, name and ids. */
export function ProfilePart({ node }: { node: Node }) {
  return (
    <>
      {node.keeper !== true && (
        <section className="picture-editor" aria-label={t('Your picture')}>
          <Avatar account={node.account} name={harmlessName(node.name)} size="huge" />
          <OwnPictureButtons />
          <p className="hint">{t('The members of your chats see this picture.')}</p>
        </section>
      )}
      <RenameForm name={node.name} />
      <Fold title={t('Details')}>
        <dl className="account-ids">
          <dt>{t('Account ID')}</dt>
          <dd><code>{node.account}</code></dd>
          <dt>{t('Device ID')}</dt>
          <dd><code>{node.device}</code></dd>
        </dl>
      </Fold>
    </>
  )
}

import type { Message } from '../api/types'
import { usePersonName, useSession } from '../state/context'
import { Button } from '../ui/Button'
import { titleOf } from '../words/fromNode'
import { t } from '../words/words'
import { wholeOf } from './describe'
import { isOnlyImport } from './kinds'
import { useImports } from './useImports'

/** Stands for the message that carries a shared import, and leads to the past. It has no menu: the past has its own buttons. */
export function SharedLine({ message }: { message: Message }) {
  const session = useSession()
  const nameOf = usePersonName()
  const shared = useImports(message.chat, true).imports?.find((one) => one.message === message.id)
  const show = async (last: string) => session.showMessage(message.chat, (await session.api.message(message.chat, last)).id, null)
  if (message.state === 'failed') return <p className="shared-line" role="alert">{t('The imported chat was not shared.')} {message.problem === undefined ? '' : titleOf(message.problem)}</p>
  const last = shared?.last_message
  return (
    <div className="shared-line">
      <p>{t('Imported by {name}', { name: nameOf(message.author) })}</p>
      {shared !== undefined && last !== undefined && (
        <Button look="quiet" icon="past" onClick={() => void session.attempt(show(last))}>{t('{n} imported messages', { n: wholeOf(shared).messages })}</Button>
      )}
      {!isOnlyImport(message) && message.text !== '' && <q dir="auto">{message.text}</q>}
    </div>
  )
}

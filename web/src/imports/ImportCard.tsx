import type { Message } from '../api/types'
import { useSession } from '../shell/context'
import { Button } from '../ui/Button'
import { currentDirection, t } from '../words/words'
import { useImports } from './useImports'

/** Leads from the message that carries a shared import to the end of that import. */
export function ImportCard({ message: { chat, id } }: { message: Message }) {
  const session = useSession()
  const { imports } = useImports(chat, true)
  const shared = imports?.find((one) => one.message === id)
  const show = () => {
    if (shared?.last_message !== undefined) session.showMessage(chat, shared.last_message, null)
    else session.report(shared?.problem ?? { code: 'unknown-import', title: t('This imported chat is not here any more.'), detail: '' })
  }
  return (
    <div className="import-card" dir={currentDirection()}>
      <Button icon="past" disabled={imports === null} onClick={show}>{shared?.last_message === undefined ? t('Imported chat') : t('{n} imported messages', { n: shared.messages })}</Button>
    </div>
  )
}

import { UNREAD_LIMIT } from '../state/state'
import { Button } from '../ui/Button'
import { t } from '../words/words'

/** Says that the user has jumped past unread messages. They stay unread until they are shown, or the user gives them up. */
export function SkippedBar({ unread, onShow, onRead }: { unread: number; onShow: () => void; onRead: () => void }) {
  return (
    <div className="skipped">
      <Button look="quiet" icon="down" onClick={onShow}>{unread >= UNREAD_LIMIT ? t('Many unread above') : t('{n} unread above', { n: unread })}</Button>
      <Button look="quiet" onClick={onRead}>{t('Mark all as read')}</Button>
    </div>
  )
}

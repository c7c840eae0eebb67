import { useState } from 'react'
import type { Import } from '../api/imports'
import type { Chat } from '../api/types'
import { LeftOut } from '../files/LeftOut'
import { useSession } from '../state/context'
import { canManage, canPost } from '../state/rights'
import { Button } from '../ui/Button'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { t } from '../words/words'
import { extent, placeWarning } from './describe'
import { Progress } from './Progress'
import { ThisIsMe } from './ThisIsMe'
import { LaterGuests } from './LaterGuests'
import { TimerWarning } from './TimerWarning'
import { importsChanged } from './useImports'

/** The buttons of an import, and their questions. */
export function PastActions({ chat, past }: { chat: Chat; past: Import }) {
  const session = useSession()
  const [asking, setAsking] = useState<'share' | 'delete' | null>(null)
  const [wantsAll, setWantsAll] = useState(false)
  const [isSharing, setSharing] = useState(false)
  const isShared = past.message !== undefined
  const mayAll = isShared && chat.phase === 'live' && (past.mine === true || canManage(chat, chat.me))
  const forAll = mayAll && wantsAll
  const close = () => setAsking(null)
  const attempt = (work: Promise<unknown>) => session.attempt(work.finally(importsChanged))
  const share = async () => {
    setSharing(true)
    const warning = placeWarning(await session.api.imports.share(chat.id, past.id).finally(() => setSharing(false)))
    if (warning !== null) session.report(warning)
  }
  return (
    <div className="past-actions">
      {past.problem === undefined && <ThisIsMe chat={chat} past={past} />}
      {!isShared && past.problem === undefined && canPost(chat, chat.me) && <Button look="quiet" onClick={() => setAsking('share')}>{t('Share')}</Button>}
      <Button look="quiet" onClick={() => { setWantsAll(false); setAsking('delete') }}>{t('Delete')}</Button>
      <ConfirmDialog
        open={asking === 'share'} title={t('Share the imported chat?')} description={t('All members get it, with its files.')}
        action={t('Share')} look="primary" onConfirm={() => attempt(share())} onClose={close}
      >
        {past.problem === undefined && <p><strong>{extent(past)}</strong></p>}
        <LaterGuests chat={chat} />
        <TimerWarning chat={chat} past={past} />
        <LeftOut chat={chat.id} size={past.size ?? 0} />
        {isSharing && <Progress chat={chat.id} first="sharing" />}
      </ConfirmDialog>
      <ConfirmDialog
        open={asking === 'delete'} title={t('Delete the imported chat?')} action={forAll ? t('Delete for everyone') : t('Delete for me')} icon="trash"
        description={forAll ? t('It will be deleted for everyone. People who have read it may have kept a copy.')
          : isShared ? t('It is deleted from this device for good, with its files. The other members and your other devices keep it.')
            : t('It is deleted from this device. Your other devices keep their copies.')}
        onConfirm={() => attempt(session.api.imports.remove(chat.id, past.id, !forAll))} onClose={close}
      >
        {past.problem === undefined && <p><strong>{extent(past)}</strong></p>}
        {past.elsewhere !== undefined && <p>{t('Another import has {n} of them too. These stay on this device.', { n: past.elsewhere })}</p>}
        {past.elsewhere !== undefined && forAll && <p>{t('The others keep them only if that import is shared.')}</p>}
        {mayAll && <label className="check"><input type="checkbox" checked={wantsAll} onChange={(event) => setWantsAll(event.target.checked)} /> {t('Delete for everyone')}</label>}
      </ConfirmDialog>
    </div>
  )
}

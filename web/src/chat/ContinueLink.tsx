import { useState } from 'react'
import { useSession } from '../state/context'
import type { Missing } from '../state/waiting'
import { formatList } from '../text/time'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { t } from '../words/words'

/** A quiet link to the dialog that continues a chat without devices. The dialog says when to do that, and when not. */
export function ContinueLink({ chat, missing }: { chat: string; missing: Missing }) {
  const session = useSession()
  const [asking, setAsking] = useState(false)
  const { stalled, overdue, without } = missing
  const who = formatList(missing.away)
  const question = without.length === 1 ? t('Is that device gone for good?') : t('Are their devices gone for good?')
  const label = overdue ? t('Continue without them…') : question
  const purpose = overdue
    ? t('If you continue, the change takes effect now. One device, usually this one, then decides alone, until three people with DeMes installed are online together.')
    : t('This is for devices that are gone for good: lost, broken, or with DeMes uninstalled.')
  return (
    <>
      <button type="button" className="continue-link" aria-haspopup="dialog" onClick={() => setAsking(true)}>
        {stalled ? t('Continue without it…') : label}
      </button>
      <ConfirmDialog
        open={asking}
        title={t('Continue without {who}?', { who })}
        description={stalled
          ? t('That device puts the chat’s messages in order, but for half a minute nothing from this one has got through there. If you continue, another device takes over.')
          : purpose}
        action={stalled ? t('Continue without it') : t('Continue without them')}
        look="plain"
        cancel={t('Keep waiting')}
        onConfirm={() => session.attempt(session.api.continueWithout(chat, without.map((device) => device.device)))}
        onClose={() => setAsking(false)}
      >
        <div className="stack">
          {!stalled && !overdue && <p><strong>{t('If they are just offline, do nothing.')}</strong> {t('The chat catches up by itself when they’re back.')}</p>}
          <p>
            {stalled ? t('Everybody comes together again afterwards.') : t('If you continue and they do return, everybody comes together again.')}{' '}
            {t('No message is lost, but the order of messages may change. Nobody is removed from the chat.')}
          </p>
        </div>
      </ConfirmDialog>
    </>
  )
}

import { type RefObject, useEffect } from 'react'
import type { PendingDevice } from '../api/types'
import { harmlessName, harmlessText } from '../text/harmless'
import { Button } from '../ui/Button'
import { tRich, t } from '../words/words'

/** The node's word for a request that has come through a server, which hides the address. */
const NO_ADDRESS = 'relay'

interface AskingDeviceProps {
  pending: PendingDevice
  asking: RefObject<HTMLDivElement | null>
  busy: boolean
  onConfirm: () => void
  onDecline: () => void
}

/**
 * Shows the code of a device that wants to use the account. The code gets the focus and not a button, so that a key that was
 * meant for something else does not let the device in.
 */
export function AskingDevice({ pending, asking, busy, onConfirm, onDecline }: AskingDeviceProps) {
  useEffect(() => void asking.current?.focus(), [asking, pending.device])
  const name = harmlessName(pending.label)
  return (
    <div className="stack">
      <div ref={asking} className="device-asks" role="group" tabIndex={-1} aria-label={t('{name} wants to use your account, with code {code}', { name, code: [...pending.code].join(' ') })}>
        <p>{tRich('{name} wants to use your account.', { name: <strong><bdi>{name}</bdi></strong> })}</p>
        <p className="device-code" dir="ltr">{pending.code.slice(0, 3)}<span aria-hidden="true"> </span>{pending.code.slice(3)}</p>
        {pending.address !== NO_ADDRESS && <p className="hint">{t('from {address}', { address: harmlessText(pending.address) })}</p>}
      </div>
      <p>{t('Does the new device show the same code? If it doesn’t, or if you didn’t start this, decline.')}</p>
      <div className="dialog-actions">
        <Button disabled={busy} onClick={onDecline}>{t('Decline')}</Button>
        <Button look="primary" icon="check" disabled={busy} onClick={onConfirm}>{t('They match')}</Button>
      </div>
    </div>
  )
}

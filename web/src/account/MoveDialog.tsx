/** Moves the account to a new phone: shows a link for it, then the code to compare, what still waits, and the last step. */
import { type RefObject, useEffect, useRef, useState } from 'react'
import type { Devices, Invite } from '../api/types'
import { useSession } from '../state/context'
import { harmlessName } from '../text/harmless'
import { Button } from '../ui/Button'
import { CopyButton } from '../ui/Copy'
import { Dialog } from '../ui/Dialog'
import { Field } from '../ui/Field'
import { ProblemText } from '../ui/ProblemText'
import { t, type Text } from '../words/words'
import { AskingDevice } from './AskingDevice'
import { QrCode } from './QrButton'
import { useAccount } from './useAccount'
import type { DevicesState } from './useDevices'
import { useRequest } from './useRequest'

const LOOK_MS = 2_000

type Move = NonNullable<Devices['move']>
type Wait = NonNullable<Move['waits']>[number]

const WAITS: Record<Wait['for'], Text> = {
  history: 'not complete on the new phone yet',
  unsent: 'something isn’t sent yet',
  vote: 'being handed over',
}

function stateOf({ done, linked, finishing, has_words, waits }: Move): string {
  if (done === true) return t('You have moved. This device is removed from your account, and you can wipe it.')
  if (linked !== true || has_words !== true || finishing === true) return t('Keep DeMes open on both devices.')
  return (waits ?? []).length > 0 ? t('If you finish now, these chats may stay incomplete.') : t('The new phone has your 24 words and your chats.')
}

function Progress({ move, busy, onFinish, onCancel }: { move: Move; busy: boolean; onFinish: () => void; onCancel: () => void }) {
  const waits = move.waits ?? []
  return (
    <>
      <p role="status">{stateOf(move)}</p>
      {waits.length > 0 && (
        <ul className="stack-small">{waits.map((wait) => <li key={wait.chat}><bdi>{harmlessName(wait.title)}</bdi>: <span className="hint">{t(WAITS[wait.for])}</span></li>)}</ul>
      )}
      {move.done !== true && <p className="hint">{t('Notes, imports and large files that only this device has need a backup file.')}</p>}
      {move.done !== true && (
        <div className="dialog-actions">
          <Button disabled={busy} onClick={onCancel}>{t('Keep this device')}</Button>
          <Button look={waits.length > 0 ? 'plain' : 'primary'} disabled={busy || move.has_words !== true || move.finishing === true} onClick={onFinish}>
            {t('Finish, and remove this device')}
          </Button>
        </div>
      )}
    </>
  )
}

interface StepsProps {
  state: DevicesState
  /** The profile has a passphrase, which protects the words. */
  isLocked: boolean
  asking: RefObject<HTMLDivElement | null>
  onClose: () => void
}

function Steps({ state: { devices, setDevices, refresh }, isLocked, asking, onClose }: StepsProps) {
  const { api } = useSession()
  const { problem, busy, run } = useRequest()
  const [link, setLink] = useState<Invite | null>(null)
  const [passphrase, setPassphrase] = useState('')
  const [hasDeclined, setHasDeclined] = useState(false)
  const { move } = devices
  const pending = move === undefined && devices.pending?.move === true ? devices.pending : undefined
  const needsCode = move === undefined && pending === undefined
  // A new link would end the move that is under way.
  const [beginsAtOnce] = useState(needsCode && !isLocked)
  const createLink = async () => {
    setLink(await api.beginMove(isLocked ? passphrase : undefined))
    refresh()
  }
  const begin = () => void run(createLink)
  const decline = () => void run(async () => {
    setDevices(await api.cancelMove())
    setLink(null)
    setHasDeclined(true)
    if (!isLocked || passphrase !== '') await createLink()
  })
  const change = (request: () => Promise<Devices>) => run(async () => setDevices(await request()))
  useEffect(() => {
    if (beginsAtOnce) begin()
    const look = setInterval(refresh, LOOK_MS)
    return () => clearInterval(look)
  }, []) // oxlint-disable-line
  const isCreating = !isLocked && problem === null && (busy || beginsAtOnce)
  return (
    <div className="stack">
      {move !== undefined && <Progress move={move} busy={busy} onFinish={() => void change(api.finishMove)} onCancel={() => void change(api.cancelMove).then(onClose)} />}
      {pending !== undefined && <AskingDevice asking={asking} pending={pending} busy={busy} onConfirm={() => void change(() => api.confirmDevice(pending.code))} onDecline={decline} />}
      {needsCode && hasDeclined && <p role="status">{t('The device was declined, and its link no longer works. None of your data was sent.')}</p>}
      {needsCode && link === null && !isCreating && (
        <form className="stack" onSubmit={(event) => { event.preventDefault(); begin() }}>
          {isLocked && <Field label={t('Passphrase')} type="password" value={passphrase} onChange={setPassphrase} autoComplete="current-password" />}
          <Button look="primary" type="submit" disabled={busy || (isLocked && passphrase === '')}>{isLocked ? t('Continue') : t('New link')}</Button>
        </form>
      )}
      {needsCode && link === null && isCreating && <p className="hint" role="status">{t('Creating link…')}</p>}
      {needsCode && link !== null && (
        <>
          <p>{hasDeclined && `${t('This code is new.')} `}{t('Scan this with the new phone’s camera, and keep this page open.')}</p>
          <QrCode key={link.link} text={link.link} label={t('The link as a QR code')} />
          <CopyButton text={link.link} label={t('Copy link')} />
        </>
      )}
      <ProblemText problem={problem} />
    </div>
  )
}

export function MoveDialog({ state, open, onClose }: { state: DevicesState; open: boolean; onClose: () => void }) {
  const asking = useRef<HTMLDivElement>(null)
  const lock = useAccount()?.lock
  return (
    <Dialog open={open} onClose={onClose} first={asking} title={t('Move to a new phone')} description={t('It gets your 24 words and your chats. Then this device is removed.')}>
      {lock !== undefined && <Steps state={state} isLocked={lock.has_passphrase} asking={asking} onClose={onClose} />}
    </Dialog>
  )
}

/** Moves the account to a new phone: shows a link for it, then the code to compare, what still waits, and the last step. */
import { type RefObject, useEffect, useRef, useState } from 'react'
import type { Devices, Invite } from '../api/types'
import { useSession } from '../state/context'
import { harmlessName } from '../text/harmless'
import { formatList } from '../text/time'
import { Button } from '../ui/Button'
import { CopyButton } from '../ui/Copy'
import { Dialog } from '../ui/Dialog'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { AskingDevice } from './AskingDevice'
import { type Move, MoveWaits } from './MoveWaits'
import { QrCode } from './QrButton'
import { useAccount } from './useAccount'
import type { DevicesState } from './useDevices'
import { useRequest } from './useRequest'

const LOOK_MS = 2_000

function stateOf({ done, linked, finishing, has_words, waits }: Move): string {
  if (done === true) return t('You have moved. This device is removed from your account, and you can wipe it.')
  if (linked !== true || has_words !== true || finishing === true) return t('Keep DeMes open on both devices.')
  if ((waits ?? []).length > 0) return `${t('Keep DeMes open on both devices.')} ${t('If you finish now, these chats may stay incomplete.')}`
  return t('The new phone has your 24 words and your chats.')
}

const listOf = (titles: string[]) => ({ chats: formatList(titles.map(harmlessName)) })

function Progress({ move, busy, onFinish, onCancel }: { move: Move; busy: boolean; onFinish: () => void; onCancel: () => void }) {
  const { waits = [], open_links: links = [], disappearing = [] } = move
  return (
    <>
      <p role="status">{stateOf(move)}</p>
      <MoveWaits move={move} />
      {links.length > 0 && <p className="hint">{t('Invite links that you made on this device will stop working: {chats}', listOf(links))}</p>}
      {disappearing.length > 0 && <p className="hint">{t('Disappearing messages don’t move from chats that you are no longer in: {chats}', listOf(disappearing))}</p>}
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
  const begin = () => run(createLink)
  const decline = () => void run(async () => {
    setDevices(await api.cancelMove())
    setLink(null)
    setHasDeclined(true)
    if (!isLocked || passphrase !== '') await createLink()
  })
  const change = (request: () => Promise<Devices>) => run(async () => setDevices(await request()))
  useEffect(() => {
    if (beginsAtOnce) void begin()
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
        <Form className="stack" isIncomplete={isLocked && passphrase === ''} onSubmit={begin}>
          {isLocked && <Field label={t('Passphrase')} type="password" value={passphrase} onChange={setPassphrase} autoComplete="current-password" />}
          <Submit>{isLocked ? t('Continue') : t('New link')}</Submit>
        </Form>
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

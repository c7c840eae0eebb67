import { type RefObject, useCallback, useEffect, useRef, useState } from 'react'
import type { Invite, PendingDevice } from '../api/types'
import { useSession } from '../state/context'
import { QrButton } from './QrButton'
import { can } from '../state/capabilities'
import { harmlessName } from '../text/harmless'
import { countdown, fullTime } from '../text/time'
import { Button } from '../ui/Button'
import { CopyButton } from '../ui/Copy'
import { Dialog } from '../ui/Dialog'
import { Icon } from '../ui/Icon'
import { ProblemText } from '../ui/ProblemText'
import { tRich, t } from '../words/words'
import { needsLink, notAdding, stepOf } from './adding'
import { AskingDevice } from './AskingDevice'
import type { DevicesState } from './useDevices'
import { useRequest } from './useRequest'

const CLOCK_MS = 1_000
/** How often to check whether the new device has asked. */
const LOOK_MS = 2_000

function Lasting({ until }: { until: string }) {
  return <p className="hint" role="status">{t('The link works until {time}. You can close DeMes. Use the link on the new device, then come back here to compare the code.', { time: fullTime(until) })}</p>
}

function ReadyLink({ link, now, lasting }: { link: Invite; now: number; lasting: boolean }) {
  return (
    <>
      <div className="invite">
        <label htmlFor="device-link">{t('On the new device, open DeMes, choose “I already use DeMes” and paste this')}</label>
        <textarea
          id="device-link"
          className="input invite-link"
          readOnly
          rows={4}
          value={link.link}
          spellCheck={false}
          onFocus={(event) => event.target.select()}
        />
        <div className="account-buttons">
          <CopyButton look="primary" text={link.link} label={t('Copy link')} />
          <CopyButton text={`demes run ${lasting ? '--by-mail ' : ''}--link ${link.link}`} label={t('Copy command')} />
          <QrButton text={link.link} title={t('The link as a QR code')} description={t('Scan it with the new phone. If DeMes doesn’t open, copy the link and paste it there.')} />
        </div>
      </div>
      {lasting ? <Lasting until={link.expires_at} /> : (
        <p className="hint">
          {tRich('The link works once and expires in {time}. Both devices then show a code for you to compare.', {
            time: <span role="timer" className="countdown">{countdown(link.expires_at, now)}</span>,
          })}
        </p>
      )}
    </>
  )
}

function JoiningChats({ label, chats, of }: { label: string; chats: number; of: number }) {
  const words = t('Added to {chats} of {of} chats', { chats, of })
  return (
    <div className="stack-small" role="status">
      <p>{tRich('{name} is being added to your chats.', { name: <strong><bdi>{harmlessName(label)}</bdi></strong> })}</p>
      <progress className="meter" max={of} value={chats} aria-label={words} />
      <p className="hint">{words}. {t('This continues in the background. Some chats may have to wait for other members to come online.')}</p>
    </div>
  )
}

/** The steps of adding a device that call the node. */
function useAddDevice({ adding, setAdding, setDevices, refresh }: DevicesState) {
  const session = useSession()
  const { problem, busy, run } = useRequest()
  const createLink = useCallback(
    (declined: boolean, byMail = false) => run(async () => {
      const link = await session.api.addDevice(byMail || !can(session.store.get(), 'connections'))
      setAdding({ ...notAdding, link, declined })
      refresh()
    }),
    [session], // oxlint-disable-line
  )
  const confirm = (pending: PendingDevice) => run(async () => {
    const confirmed = await session.api.confirmDevice(pending.code)
    setAdding({ ...notAdding, confirmed: pending })
    setDevices(confirmed)
  })
  return { problem, busy, createLink, confirm, showLink: () => setAdding({ ...adding, declined: false }) }
}

interface AddDeviceProps {
  state: DevicesState
  asking: RefObject<HTMLDivElement | null>
  onClose: () => void
}

function AddDevice({ state, asking, onClose }: AddDeviceProps) {
  const { devices, adding, refresh } = state
  const { problem, busy, createLink, confirm, showLink } = useAddDevice(state)
  const [now, setNow] = useState(() => Date.now())
  const step = stepOf(adding, devices, now)
  const needs = needsLink(step)
  const lasting = devices.link_until !== undefined
  useEffect(() => {
    if (needs) void createLink(false)
  }, [needs, createLink])
  useEffect(() => {
    const clock = setInterval(() => setNow(Date.now()), CLOCK_MS)
    const look = setInterval(refresh, LOOK_MS)
    return () => {
      clearInterval(clock)
      clearInterval(look)
    }
  }, [refresh])
  return (
    <div className="stack">
      {step.kind === 'making' && problem === null && <p className="hint" role="status">{t('Creating link…')}</p>}
      {step.kind === 'link' && <ReadyLink link={step.link} now={now} lasting={lasting} />}
      {step.kind === 'lasting' && <Lasting until={step.until} />}
      {step.kind === 'asks' && (
        <AskingDevice asking={asking} pending={step.pending} busy={busy} onConfirm={() => void confirm(step.pending)} onDecline={() => void createLink(true)} />
      )}
      {step.kind === 'joining' && <JoiningChats {...step} />}
      {step.kind === 'added' && (
        <p className="device-done" role="status">
          <Icon name="check" /> <span>{tRich(step.of > 0 ? '{name} was added to all your chats.' : '{name} was added.', { name: <strong><bdi>{harmlessName(step.label)}</bdi></strong> })}</span>
        </p>
      )}
      {step.kind === 'declined' && <p role="status">{t('The device was declined, and its link no longer works. None of your data was sent.')}</p>}
      {step.kind === 'expired' && <p role="status">{t('This link has expired.')}</p>}
      <ProblemText problem={problem} />
      {step.kind !== 'asks' && (
        <div className="dialog-actions">
          {step.kind === 'declined' && <Button onClick={showLink}>{t('New link')}</Button>}
          {step.kind === 'link' && devices.can_mail === true && !lasting && (
            <Button disabled={busy} onClick={() => void createLink(false, true)}>{t('They aren’t online together')}</Button>
          )}
          {(step.kind === 'expired' || step.kind === 'lasting' || (step.kind === 'making' && problem !== null)) && <Button disabled={busy} onClick={() => void createLink(false)}>{t('New link')}</Button>}
          <Button look={step.kind === 'added' || step.kind === 'joining' ? 'primary' : 'plain'} onClick={onClose}>{t('Close')}</Button>
        </div>
      )}
    </div>
  )
}

/** Adds a device: shows a link for it, then the code to compare, then the progress. */
export function AddDeviceDialog({ state, open, onClose }: { state: DevicesState; open: boolean; onClose: () => void }) {
  const asking = useRef<HTMLDivElement>(null)
  return (
    <Dialog
      open={open}
      onClose={onClose}
      first={asking}
      title={t('Add a device')}
      description={t('Use your account and all your chats on another device.')}
    >
      <AddDevice state={state} asking={asking} onClose={onClose} />
    </Dialog>
  )
}

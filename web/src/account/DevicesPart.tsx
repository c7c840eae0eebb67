import { useEffect, useState } from 'react'
import type { OwnDevice } from '../api/types'
import { useCan } from '../state/context'
import { useKnowsPresence } from '../state/presence'
import { unreachableState } from '../state/unreachable'
import { formatDate, fullTime, lastSeen } from '../text/time'
import { Button, IconButton } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'
import { AddDeviceDialog } from './AddDeviceDialog'
import { notAdding } from './adding'
import { DeviceHint } from './DeviceHint'
import { deviceLabel, deviceName } from './deviceName'
import { MoveDialog } from './MoveDialog'
import { RemoveDeviceDialog } from './RemoveDeviceDialog'
import { RenameDeviceDialog } from './RenameDeviceDialog'
import { RevokedHere } from './Revoked'
import type { DevicesState } from './useDevices'

/** How often to load the list while it is shown. */
const LOOK_MS = 10_000

function seen(device: OwnDevice): string {
  if (device.revoked === true) return device.this === true ? t('removed') : t('being removed')
  if (device.this === true || device.online) return t('online')
  return unreachableState([device]) ?? (device.last_seen === undefined ? t('offline') : lastSeen(device.last_seen, Date.now()))
}

function chatsWords(chats: number): string {
  return chats === 0 ? t('in none of the chats here') : t('in {n} chats', { n: chats })
}

interface DeviceRowProps {
  device: OwnDevice
  /** This device was removed from the account, and can change nothing. */
  frozen: boolean
  onRename: () => void
  onRemove: () => void
}

function DeviceRow({ device, frozen, onRename, onRemove }: DeviceRowProps) {
  const name = deviceName(device)
  const knows = useKnowsPresence()
  const revoked = device.revoked === true
  const isHere = !useCan('connections') || device.this === true || device.online
  return (
    <li className={!revoked && isHere ? 'device' : 'device device-away'}>
      <Icon name="system" />
      <span className="member-words">
        <span className="member-name"><bdi>{name}</bdi></span>
        {device.name !== undefined && <span className="hint">{deviceLabel(device)}</span>}
        <span className="hint">{(knows || revoked) && `${seen(device)} · `}{chatsWords(device.chats)}</span>
        <span className="hint" title={fullTime(device.added_at)}>{t('added on {date}', { date: formatDate(device.added_at) })}</span>
      </span>
      {!frozen && !revoked && <IconButton label={t('Rename {name}', { name })} icon="pen" onClick={onRename} />}
      {!frozen && !revoked && device.this !== true && (
        <Button look="quiet" onClick={onRemove}>
          {t('Remove')}<span className="visually-hidden"> {name}</span>
        </Button>
      )}
    </li>
  )
}

/** Lists the user's devices, and adds, renames or removes one. */
export function DevicesPart({ state }: { state: DevicesState }) {
  const { devices, adding, setAdding, setDevices, refresh } = state
  const { pending } = devices
  const [open, setOpen] = useState(false)
  const [isMoving, setIsMoving] = useState(false)
  const [removing, setRemoving] = useState<OwnDevice | null>(null)
  const [renaming, setRenaming] = useState<OwnDevice | null>(null)
  const frozen = devices.devices.some((device) => device.this === true && device.revoked === true)
  useEffect(() => {
    refresh()
    const look = setInterval(refresh, LOOK_MS)
    return () => clearInterval(look)
  }, [refresh])
  const isMoveUnfinished = devices.move !== undefined && devices.move.done !== true
  // A move's request is confirmed only in its own dialog, which says that the device gets the words.
  const compare = () => (pending?.move === true ? setIsMoving(true) : setOpen(true))
  const add = () => {
    // Shows a link again while it is valid, because a new one would replace it.
    const good = adding.link !== null && Date.parse(adding.link.expires_at) > Date.now()
    setAdding(good ? { ...adding, declined: false } : notAdding)
    compare()
  }
  return (
    <section className="account-part" aria-labelledby="account-devices">
      <h3 id="account-devices">{t('Your devices')}</h3>
      <ul className="devices">
        {devices.devices.map((device) => (
          <DeviceRow
            key={device.device}
            device={device}
            frozen={frozen}
            onRename={() => setRenaming(device)}
            onRemove={() => setRemoving(device)}
          />
        ))}
      </ul>
      {pending !== undefined && !open && !isMoving && <DeviceHint pending={pending} onOpen={compare} />}
      {isMoveUnfinished && !frozen && (
        <aside className="words-hint" aria-label={t('Move to a new phone')}>
          <p>{t('Your move to a new phone isn’t finished.')}</p>
          <div className="account-buttons">
            <Button look="primary" aria-haspopup="dialog" onClick={() => setIsMoving(true)}>{t('Continue')}</Button>
          </div>
        </aside>
      )}
      {frozen ? (
        <RevokedHere />
      ) : devices.can_add ? (
        <div className="account-buttons">
          <Button icon="plus" onClick={add}>{t('Add a device')}</Button>
          <Button aria-haspopup="dialog" onClick={() => setIsMoving(true)}>{t('Move to a new phone')}</Button>
        </div>
      ) : (
        <p className="hint">
          {t('To add a device, use the device that has your 24 words.')}
        </p>
      )}
      <AddDeviceDialog state={state} open={open} onClose={() => setOpen(false)} />
      <MoveDialog state={state} open={isMoving} onClose={() => setIsMoving(false)} />
      <RenameDeviceDialog device={renaming} onClose={() => setRenaming(null)} onDone={setDevices} />
      <RemoveDeviceDialog device={removing} onClose={() => setRemoving(null)} onDone={setDevices} />
    </section>
  )
}

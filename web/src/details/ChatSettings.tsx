import { useId, useState } from 'react'
import type { Chat, Settings } from '../api/types'
import { useCan, useSession } from '../shell/context'
import { isGroup } from '../state/partner'
import { harmlessName } from '../text/harmless'
import { formatNumber, formatDuration } from '../text/time'
import { inSentence, t } from '../words/words'
import { CustomTimer } from './CustomTimer'

/** The choices in seconds. */
const TIMERS: readonly number[] = [0, 3_600, 86_400, 604_800]

/** Names the members whose release does not know that only admins post. */
function UnseenWriters({ chat }: { chat: Chat }) {
  const writers = chat.members.filter((member) => member.ignores_admins_post === true && member.role === 'member' && !member.keeper)
  const names = [...new Set(writers.map(({ name }) => inSentence(harmlessName(name))))].join(', ')
  return names === '' ? null : <p className="hint" role="status">{t('With an older DeMes, these can still write, but you won’t see it: {names}', { names })}</p>
}

function timerName(seconds: number): string {
  return seconds === 0 ? t('Off') : t('After {time}', { time: formatDuration(seconds) })
}

/** The settings with the user's changes, which may not be settled yet. */
function useSettings(chat: Chat) {
  const session = useSession()
  const [changes, setChanges] = useState<Partial<Settings>>({})
  const settled = JSON.stringify(chat.settings)
  const [seen, setSeen] = useState(settled)
  if (seen !== settled) {
    setSeen(settled)
    setChanges({})
  }
  const change = async (part: Partial<Settings>) => {
    const next = { ...changes, ...part }
    setChanges(next)
    if (!(await session.attempt(session.api.changeChat(chat.id, { settings: next })))) setChanges({})
  }
  return { settings: { ...chat.settings, ...changes }, change }
}

function Timer({ seconds, onChange }: { seconds: number; onChange: (seconds: number) => void }) {
  const id = useId()
  const [custom, setCustom] = useState(!TIMERS.includes(seconds))
  const choose = (value: string) => {
    setCustom(value === 'custom')
    if (value !== 'custom') onChange(Number(value))
  }
  return (
    <div className="field">
      <label htmlFor={id}>{t('Disappearing messages')}</label>
      <select id={id} className="input" value={custom ? 'custom' : seconds} onChange={(event) => choose(event.target.value)}>
        {TIMERS.map((each) => <option key={each} value={each}>{timerName(each)}</option>)}
        <option value="custom">{TIMERS.includes(seconds) ? t('Custom time…') : timerName(seconds)}</option>
      </select>
      {custom && <CustomTimer key={seconds} seconds={seconds} onSave={onChange} />}
      <p className="hint">{t('DeMes deletes new messages on every device this long after they’re sent. People can still keep a copy.')}</p>
    </div>
  )
}

const COPIES: readonly number[] = [2, 3, 5, 10]

/** On how many devices large files are kept. */
function Copies({ count, onChange }: { count: number; onChange: (count: number) => void }) {
  const id = useId()
  return (
    <div className="field">
      <label htmlFor={id}>{t('Copies of large files')}</label>
      <select id={id} className="input" value={count} onChange={(event) => onChange(Number(event.target.value))}>
        {[...new Set([...COPIES, count])].toSorted((a, b) => a - b).map((each) => <option key={each} value={each}>{formatNumber(each)}</option>)}
      </select>
      <p className="hint">{t('How many devices keep each file larger than 5 MB. Every device keeps the smaller ones.')}</p>
    </div>
  )
}

/** Disappearing messages, copies of files, and who can invite people and post. */
export function ChatSettings({ chat, canEdit }: { chat: Chat; canEdit: boolean }) {
  const { settings, change } = useSettings(chat)
  const hasLargeFiles = useCan('connections')
  return (
    <section className="details-part" aria-labelledby="settings">
      <h3 id="settings">{t('Settings')}</h3>
      {canEdit ? (
        <>
          <Timer key={settings.disappear_after_s} seconds={settings.disappear_after_s} onChange={(seconds) => void change({ disappear_after_s: seconds })} />
          {hasLargeFiles && <Copies count={settings.copies} onChange={(copies) => void change({ copies })} />}
          {isGroup(chat) && (
            <label className="check">
              <input type="checkbox" checked={settings.admins_invite} onChange={(event) => void change({ admins_invite: event.target.checked })} />
              <span>{t('Only admins can invite people')}</span>
            </label>
          )}
          {(isGroup(chat) || chat.settings.admins_post === true) && (
            <label className="check">
              <input type="checkbox" checked={settings.admins_post === true} onChange={(event) => void change({ admins_post: event.target.checked })} />
              <span>{t('Only admins can post')}</span>
            </label>
          )}
          {settings.admins_post === true && <UnseenWriters chat={chat} />}
        </>
      ) : (
        <dl className="facts">
          <div><dt>{t('Disappearing messages')}</dt><dd>{timerName(settings.disappear_after_s)}</dd></div>
          {hasLargeFiles && <div><dt>{t('Copies of large files')}</dt><dd>{formatNumber(settings.copies)}</dd></div>}
          {isGroup(chat) && <div><dt>{t('Who can invite people')}</dt><dd>{settings.admins_invite ? t('admins') : t('everyone')}</dd></div>}
          {isGroup(chat) && <div><dt>{t('Who can post')}</dt><dd>{settings.admins_post === true ? t('admins') : t('everyone')}</dd></div>}
        </dl>
      )}
    </section>
  )
}

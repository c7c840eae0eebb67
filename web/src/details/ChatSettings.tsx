import { useId, useState } from 'react'
import type { Chat, Settings } from '../api/types'
import { HistoryChoice } from '../members/HistoryChoice'
import { useCarriesLargeFiles } from '../state/presence'
import { isGroup } from '../state/partner'
import { harmlessLine, harmlessName } from '../text/harmless'
import { formatNumber, formatDuration } from '../text/time'
import { Choice } from '../ui/Choice'
import { Fold } from '../ui/Fold'
import { fromNode } from '../words/fromNode'
import { inSentence, t } from '../words/words'
import { CustomTimer } from './CustomTimer'
import { granterOf, markWaiting, useSettingWaits } from './pending'
import { useSettings } from './useSettings'

/** The choices in seconds. */
const TIMERS: readonly number[] = [0, 3_600, 86_400, 604_800]

/** A chat of two shows the rule only while it is on, so that it can be turned off. */
const hasPostingRule = (chat: Chat) => isGroup(chat) || chat.settings.admins_post === true

function timerName(seconds: number): string {
  return seconds === 0 ? t('Off') : t('After {time}', { time: formatDuration(seconds) })
}

function Timer({ seconds, onChange }: { seconds: number; onChange: (seconds: number) => void }) {
  /** The setting that was in force when the user chose a custom time. */
  const [customAt, setCustomAt] = useState<number | null>(null)
  const custom = customAt === seconds || !TIMERS.includes(seconds)
  const choose = (value: string) => {
    setCustomAt(value === 'custom' ? seconds : null)
    if (value !== 'custom') onChange(Number(value))
  }
  return (
    <div className="field">
      <Choice aria-label={t('Disappearing messages')} value={custom ? 'custom' : seconds} onChoose={choose}>
        {TIMERS.map((each) => <option key={each} value={each}>{timerName(each)}</option>)}
        <option value="custom">{TIMERS.includes(seconds) ? t('Custom time…') : timerName(seconds)}</option>
      </Choice>
      {custom && <CustomTimer key={seconds} seconds={seconds} onSave={onChange} />}
      <p className="hint">{t('DeMes deletes new messages on every device this long after they arrive there. People can still keep a copy.')}</p>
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
      <Choice id={id} value={count} onChoose={(value) => onChange(Number(value))}>
        {[...new Set([...COPIES, count])].toSorted((a, b) => a - b).map((each) => <option key={each} value={each}>{formatNumber(each)}</option>)}
      </Choice>
      <p className="hint">{t('How many devices keep each file larger than 5 MB. Every device keeps the smaller ones.')}</p>
    </div>
  )
}

interface RulesProps {
  chat: Chat
  settings: Settings
  onChange: (part: Partial<Settings>) => void
}

/** Who can invite people and post, and the copies of files, as controls. */
function EditableRules({ chat, settings, onChange }: RulesProps) {
  const hasLargeFiles = useCarriesLargeFiles(chat)
  return (
    <>
      {hasPostingRule(chat) && (
        <div>
          {isGroup(chat) && (
            <label className="check">
              <input type="checkbox" checked={settings.admins_invite} onChange={(event) => onChange({ admins_invite: event.target.checked })} />
              <span>{t('Only admins can invite people')}</span>
            </label>
          )}
          <label className="check">
            <input type="checkbox" checked={settings.admins_post === true} onChange={(event) => onChange({ admins_post: event.target.checked })} />
            <span>{t('Only admins can post')}</span>
          </label>
        </div>
      )}
      {hasLargeFiles && <Copies count={settings.copies} onChange={(copies) => onChange({ copies })} />}
    </>
  )
}

/** The chat's rules for a member who cannot change them. */
function ReadOnlyRules({ chat, settings }: Omit<RulesProps, 'onChange'>) {
  const hasLargeFiles = useCarriesLargeFiles(chat)
  return (
    <dl className="facts">
      {isGroup(chat) && <div><dt>{t('Who can invite people')}</dt><dd>{settings.admins_invite ? t('admins') : t('everyone')}</dd></div>}
      {hasPostingRule(chat) && <div><dt>{t('Who can post')}</dt><dd>{settings.admins_post === true ? t('admins') : t('everyone')}</dd></div>}
      {hasLargeFiles && <div><dt>{t('Copies of large files')}</dt><dd>{formatNumber(settings.copies)}</dd></div>}
    </dl>
  )
}

/** Names those for whom a change waits: the voters, or the admin whose device grants a requested timer. */
function awaitedIn(chat: Chat): string | undefined {
  if (chat.waiting_for && chat.waiting_text !== undefined) return fromNode(harmlessLine(chat.waiting_text), chat.coded_waiting_text)
  const granter = granterOf(chat)
  return granter === undefined ? undefined : inSentence(harmlessName(granter.name))
}

/** Says for whom a change of a setting waits. */
function Awaited({ chat }: { chat: Chat }) {
  const who = awaitedIn(chat)
  return who === undefined ? null : <p className="hint">{t('This change waits for {who}.', { who })}</p>
}

/** Two rows of a chat's panel: disappearing messages, and its other settings. */
export function ChatSettings({ chat, canEdit }: { chat: Chat; canEdit: boolean }) {
  const { settings, change } = useSettings(chat)
  const hasLargeFiles = useCarriesLargeFiles(chat)
  const seconds = settings.disappear_after_s
  const timerWaits = useSettingWaits(chat, 'disappear_after_s')
  const rulesWait = useSettingWaits(chat, 'admins_invite', 'admins_post', 'copies')
  return (
    <>
      <Fold icon="hourglass" title={t('Disappearing messages')} hint={markWaiting(timerName(seconds), timerWaits)}>
        {canEdit || chat.may_set_timer === true
          ? <Timer seconds={seconds} onChange={(next) => void change({ disappear_after_s: next })} />
          : <p className="hint">{t('Only admins can change this.')}</p>}
        {timerWaits && <Awaited chat={chat} />}
      </Fold>
      {(hasPostingRule(chat) || hasLargeFiles) && (
        <Fold icon="settings" title={t('Chat settings')} hint={rulesWait ? t('(waiting)') : undefined}>
          {isGroup(chat) && <HistoryChoice chat={chat} canChange={canEdit} />}
          {canEdit ? <EditableRules chat={chat} settings={settings} onChange={(part) => void change(part)} /> : <ReadOnlyRules chat={chat} settings={settings} />}
          {rulesWait && <Awaited chat={chat} />}
        </Fold>
      )}
    </>
  )
}

import type { ReactNode } from 'react'
import type { Apart, Change, Chat } from '../api/types'
import { displayName, displayNames } from '../text/namesakes'
import { formatList } from '../text/time'
import { Name } from '../ui/Name'
import { t } from '../words/words'
import { changeWords } from './ChangeLine'

/** Says whom joining another copy of the chat would overrule, and which changes it may undo. `who` names the people there. */
export function JoinCosts({ chat, apart, who }: { chat: Chat; apart: Apart; who: string }) {
  const names = displayNames(chat.members)
  const nameOf = (person: Change['member']): ReactNode => (person === undefined ? null : <Name>{displayName(names, person)}</Name>)
  const { overruled = [], undone = [] } = apart
  const voters = formatList(overruled.map((voter) => displayName(names, voter)))
  return (
    <>
      {overruled.length > 0 && <p>{t('The votes in this copy are with {who}. Unless those devices are gone for good, do nothing: the others come back by themselves.', { who: voters })}</p>}
      {undone.length > 0 && (
        <div>
          <p><strong>{t('Joining {who} may undo these changes:', { who })}</strong></p>
          <ul className="undone-changes">
            {undone.map((change) => <li key={change.id}>{changeWords(change, nameOf(change.by), nameOf(change.member))}</li>)}
          </ul>
        </div>
      )}
    </>
  )
}

import { useState } from 'react'
import type { Chat, Member } from '../api/types'
import { Dependents } from '../server/Dependents'
import { hostOf, mayBeReadByServer, serverTrust } from '../server/trust'
import { useSession } from '../state/context'
import { useHasLinks, useKnowsPresence } from '../state/presence'
import { canRemove } from '../state/rights'
import { unreachableState } from '../state/unreachable'
import { Avatar } from '../ui/Avatar'
import { IconButton } from '../ui/Button'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { useLastValue } from '../ui/useLastValue'
import { t, tRich } from '../words/words'
import { whyApart } from './versions'

/** Lists the devices that store and relay messages, and says what they can learn. */
export function Keepers({ chat, names, me }: { chat: Chat; names: Map<string, string>; me: string }) {
  const session = useSession()
  const [removing, setRemoving] = useState<Member | null>(null)
  const shown = useLastValue(removing)
  const knows = useKnowsPresence(chat)
  const keepers = chat.members.filter((member) => member.keeper)
  const canConnect = useHasLinks(chat)
  if (keepers.length === 0) return null
  const mayRead = mayBeReadByServer(chat)
  const nameOf = (keeper: Member) => names.get(keeper.device) ?? ''
  return (
    <section className="panel-part" aria-labelledby="keepers">
      <h2 id="keepers">{t('Servers')}</h2>
      <ul className="members">
        {keepers.map((keeper) => (
          <li key={keeper.device} className={keeper.online || !canConnect ? 'member' : 'member member-away'}>
            <Avatar account={keeper.account} name={nameOf(keeper)} online={canConnect ? keeper.online : undefined} />
            <span className="member-words">
              <span className="member-name">{nameOf(keeper)}</span>
              {knows && <span className="hint">{keeper.online ? t('online') : (whyApart([keeper]) ?? unreachableState([keeper]) ?? t('offline'))}</span>}
              {keeper.replaced_by !== undefined && <span className="hint">{t('A new server has replaced it.')}</span>}
              {keeper.unproved_origin !== undefined && <span className="hint">{tRich('It claims the address {host}, which does not lead to it.', { host: <bdi>{hostOf({ origin: keeper.unproved_origin })}</bdi> })}</span>}
              {keeper.server !== undefined && <span className="hint server-words">{tRich('Server at {host}', { host: <bdi>{hostOf(keeper.server)}</bdi> })}. {serverTrust(keeper.server)}</span>}
            </span>
            {canRemove(chat, me, keeper) && (
              <IconButton label={t('Remove {name}', { name: nameOf(keeper) })} icon="close" onClick={() => setRemoving(keeper)} />
            )}
          </li>
        ))}
      </ul>
      <p className="hint">{mayRead ? t('They hold encrypted messages for members who are offline.') : t('They hold messages for members who are offline, and can’t read them.')}</p>
      {mayRead && !keepers.some(({ server }) => server?.serves_app) && <p className="hint">{t('Whoever provides the browser app could take the keys, and read the chat.')}</p>}
      <ConfirmDialog
        open={removing !== null}
        title={t('Remove {name}?', { name: names.get(shown?.device ?? '') ?? '' })}
        description={shown?.server?.in_use === true ? t('This chat’s mailbox is there. Without another one, this cuts off members who use a browser.') : t('It gets no more messages. Nothing is lost.')}
        action={t('Remove')}
        icon="leave"
        onConfirm={async () => removing !== null && session.attempt(session.api.removeMember(chat.id, removing.device))}
        onClose={() => setRemoving(null)}
      >
        {removing?.server !== undefined && <Dependents chat={chat} />}
      </ConfirmDialog>
    </section>
  )
}

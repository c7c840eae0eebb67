import { useSession } from '../state/context'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { soon } from '../ui/later'
import { t } from '../words/words'
import { useCalls, useChat } from './useCalls'

const OwnStrip = soon(async () => (await import('./Strips')).OwnStrip)
const ElsewhereStrip = soon(async () => (await import('./Strips')).ElsewhereStrip)
const VoiceStrip = soon(async () => (await import('../files/VoiceStrip')).VoiceStrip)
const LeftOutDialog = soon(async () => (await import('./LeftOutDialog')).LeftOutDialog)
const Ringing = soon(async () => (await import('./Ringing')).Ringing)

function SwitchDialog() {
  const { calls } = useSession()
  const wanted = useCalls((all) => all.wanted)
  const confirm = async () => {
    calls.joinWanted()
    return true
  }
  return (
    <ConfirmDialog
      open={wanted !== null} title={t('Leave your current call?')} description={t('You can be in only one call at a time.')}
      action={t('Switch calls')} icon="call" look="primary" onConfirm={confirm} onClose={() => calls.dropWanted()}
    />
  )
}

/** What calls and voice messages show in whichever chat the user is. */
export function CallsAnywhere() {
  const own = useCalls((calls) => calls.own)
  const isJoined = useCalls(({ views }) => views.joined() !== undefined)
  const ringing = useChat(useCalls((calls) => calls.ringing()?.chat))
  const warned = useChat(useCalls((calls) => calls.warning?.chat))
  return (
    <>
      {own !== null ? <OwnStrip own={own} /> : isJoined && <ElsewhereStrip />}
      <VoiceStrip />
      {ringing !== undefined && <Ringing key={ringing.id} chat={ringing} />}
      {warned !== undefined && <LeftOutDialog chat={warned} />}
      <SwitchDialog />
    </>
  )
}

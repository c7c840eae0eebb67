import { useEffect, useState } from 'react'
import { exchangeCode } from '../api/signIn'
import { CopyButton } from '../ui/Copy'
import { t } from '../words/words'
import { useSession } from '../state/context'

const POLL_MS = 1_000
/** The node identifies a code by this many bytes of its SHA-256. */
const DIGEST_BYTES = 10

const hex = (bytes: Uint8Array) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')

/** Returns a random code, which only this tab and its node ever see, and the digest that the user may pass on. */
async function newCode(): Promise<{ code: string; digest: string }> {
  const code = hex(crypto.getRandomValues(new Uint8Array(16)))
  const hash = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(code))
  return { code, digest: hex(new Uint8Array(hash, 0, DIGEST_BYTES)) }
}

/** Shows the command that allows this tab's code, and signs in as soon as the node accepts that code. */
export function AllowCommand() {
  const session = useSession()
  const [own, setOwn] = useState<{ code: string; digest: string } | null>(null)
  useEffect(() => session.inBackground(newCode().then(setOwn)), [session])
  useEffect(() => {
    if (own === null) return undefined
    const poll = () => exchangeCode(own.code).then((token) => session.open(`token=${token}`), () => undefined) // refused until the command has run
    const timer = setInterval(() => void poll(), POLL_MS)
    return () => clearInterval(timer)
  }, [session, own])
  if (own === null) return null
  const command = `demes open --allow ${location.port || '80'}-${own.digest}`
  return (
    <>
      <code className="allow-command" dir="ltr">{command}</code>
      <CopyButton look="primary" text={command} label={t('Copy command')} />
    </>
  )
}

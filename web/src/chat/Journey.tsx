import { useEffect, useId, useState } from 'react'
import { useRequest } from '../account/useRequest'
import type { Message, Trace, TraceStep } from '../api/types'
import { useSession } from '../state/context'
import { displayName } from '../text/namesakes'
import { formatDelay, formatDuration } from '../text/time'
import { Button } from '../ui/Button'
import { Name } from '../ui/Name'
import { headingOf } from '../words/fromNode'
import { t, type Text } from '../words/words'

const REASONS: Record<string, Text> = {
  offline: 'Is offline',
  asleep: 'Is asleep, and was not asked',
  hidden: 'Keeps its times to itself',
  blocked: 'Is blocked, and was not asked',
  older: 'Has an older version of DeMes',
  restarted: 'Has restarted since',
  forgotten: 'Doesn’t remember this message',
  not_sealed: 'The message still waits here',
  not_arrived: 'Doesn’t have it yet',
  joined_later: 'Joined later',
  left: 'Is no longer in the chat',
  deleted: 'Says that the message is gone',
  before_you: 'Doesn’t tell of messages from before you joined',
  busy: 'Was asked too often',
  contradictory: 'Gave times that don’t fit',
}

const STEPS: Record<string, Text> = { sealed: 'sealed', received: 'arrived', shown: 'shown', settled: 'settled' }

interface Device {
  device: string
  name: string
}

function span(ms: number): string {
  if (ms < 120_000) return formatDelay(ms)
  const unit = ms < 7_200_000 ? 60 : 3_600
  return formatDuration(Math.round(ms / 1000 / unit) * unit)
}

/** Returns what names the devices of a journey. Those of one person get the start of their ids. */
function namer({ steps, missing }: Trace, names: Map<string, string>) {
  const all = new Map([...steps, ...missing].map(({ device, name }) => [device, displayName(names, { device, name })]))
  return ({ device, name }: Device) => {
    const shown = displayName(names, { device, name })
    return [...all.values()].filter((other) => other === shown).length > 1 ? `${shown} (${device.slice(0, 4)})` : shown
  }
}

/** Returns the steps of each device, in the order in which the message reached them. A hop is shown at its end. */
function stopsOf(steps: readonly TraceStep[]): [TraceStep, ...TraceStep[]][] {
  const stops = new Map<string, [TraceStep, ...TraceStep[]]>()
  for (const step of steps.filter(({ what }) => what in STEPS)) {
    const stop = stops.get(step.device)
    if (stop === undefined) stops.set(step.device, [step])
    else stop.push(step)
  }
  return [...stops.values()]
}

/** Draws the steps of one device on the time of the whole journey. */
function Track({ steps, whole }: { steps: readonly TraceStep[]; whole: number }) {
  const part = (ms: number) => `${(100 * ms) / (whole || 1)}%`
  return (
    <div className="journey-track" aria-hidden="true">
      {steps.map(({ what, after_ms: after, hop_ms: hop }) => (
        <i key={what} className={`journey-${what}`} style={{ insetInlineStart: part(after - (hop ?? 0)), width: hop === undefined ? undefined : part(hop) }} />
      ))}
    </div>
  )
}

function Timeline({ trace, names, me }: { trace: Trace; names: Map<string, string>; me: string }) {
  const nameOf = namer(trace, names)
  const whole = trace.steps.at(-1)?.after_ms ?? 0
  const error = Math.max(0, ...trace.steps.map((step) => step.error_ms))
  const source = ({ from, hop_ms: hop, waited_ms: waited }: TraceStep) => {
    if (from === undefined) return waited === undefined ? '' : t('written {time} earlier', { time: span(waited) })
    return hop === undefined ? t('from {name}', { name: nameOf(from) }) : t('from {name} in {time}', { name: nameOf(from), time: span(hop) })
  }
  return (
    <>
      <ol className="journey-stops">
        {stopsOf(trace.steps).map((steps) => (
          <li key={steps[0].device}>
            <p className="journey-who"><span><Name you={steps[0].device === me}>{nameOf(steps[0])}</Name></span> <span className="hint">{source(steps[0])}</span></p>
            <Track steps={steps} whole={whole} />
            <p className="journey-times hint">
              {steps.map(({ what, after_ms: after }) => (
                <span key={what}><i className={`journey-${what}`} />{t(STEPS[what] ?? 'shown')} <bdi>{span(after)}</bdi><span className="visually-hidden">. </span></span>
              ))}
            </p>
          </li>
        ))}
        {trace.missing.map((gap) => (
          <li key={`no ${gap.device}`}>
            <p className="journey-who"><span><Name you={gap.device === me}>{nameOf(gap)}</Name></span> <span className="hint">{t(REASONS[gap.reason] ?? 'Didn’t answer')}</span></p>
          </li>
        ))}
      </ol>
      {trace.steps.length > 0 && (
        <p className="hint">{t('Times count from the first step, and can be off by {time}. “Shown” doesn’t mean that anyone looked.', { time: span(Math.max(error, 0.1)) })}</p>
      )}
    </>
  )
}

/** Asks the members how a message has travelled, and shows what they say. */
export function Journey({ message, names, me }: { message: Message; names: Map<string, string>; me: string }) {
  const session = useSession()
  const heading = useId()
  const { chat, id } = message
  const [trace, setTrace] = useState<Trace | null>(null)
  const { problem, busy, run } = useRequest()
  useEffect(() => void run(async () => setTrace(await session.api.trace(chat, id, false))), [session, run, chat, id])
  const sleepers = trace?.missing.some(({ reason }) => reason === 'asleep') ?? false
  const again = () => void (busy || run(async () => setTrace(await session.api.trace(chat, id, sleepers))))
  return (
    <section className="journey" aria-labelledby={heading}>
      <h3 id={heading}>{t('Journey')}</h3>
      {trace !== null && <Timeline trace={trace} names={names} me={me} />}
      <div className="journey-foot">
        <p role="status" className="hint">
          {busy ? t('Asking the members…') : problem !== null ? headingOf(problem) : trace !== null && <span className="visually-hidden">{t('The journey is shown above.')}</span>}
        </p>
        <Button look="quiet" aria-disabled={busy} onClick={again}>{t(sleepers ? 'Also ask sleeping devices' : 'Ask again')}</Button>
      </div>
    </section>
  )
}

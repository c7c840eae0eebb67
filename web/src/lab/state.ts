/** What the lab tells its page. The Go types are in internal/lab/state.go. */

export type Status = 'starting' | 'running' | 'paused' | 'dead' | 'lost'

export interface Line {
  id: string
  author: string
  text: string
  state: 'pending' | 'sent' | 'settled' | 'failed'
}

/** `mode`, `host` and `messages` are what the member's own node reported last. */
export interface Member {
  name: string
  city: string
  status: Status
  /** The last words of a node that has ended by itself. */
  problem?: string
  mode: '' | 'settled' | 'provisional'
  host: string
  removed: boolean
  messages: Line[]
}

/** What the user has set for a link. The delay is one way, and the loss from 0 to 1. */
export interface Fault {
  delay_ms: number
  loss: number
  cut: boolean
}

export interface Link extends Fault {
  a: string
  b: string
  /** As the nodes measured it. */
  rtt_ms: number | null
  up: boolean
  split: boolean
}

export interface Rank {
  name: string
  score_ms: number | null
  why: 'best' | 'tie' | 'farther' | 'reaches-fewer' | 'unmeasured'
  behind_ms: number
}

export interface Counts {
  sent: number
  settled: number
  waiting: number
  stranded: number
  lost: number
  duplicated: number
  moved: number
  reordered: number
  host_changes: number
}

export interface Step {
  /** The English sentence, with the names of its values in it. */
  key: string
  text: string
  values?: Record<string, string | number | string[]>
}

export interface Story {
  scene: string
  state: 'playing' | 'passed' | 'failed' | 'stopped'
  steps: Step[]
  problem?: string
}

export interface Load {
  per_second: number
  elapsed_s: number
  /** 0: until it is stopped. */
  lasts_s: number
  done: boolean
}

export interface State {
  phase: 'starting' | 'live' | 'failed' | 'closed'
  progress: { done: number; total: number }
  problem?: string
  /** Empty while there is none. */
  host: string
  next: string
  members: Member[]
  links: Link[]
  succession: Rank[]
  counters: Counts
  /** One side of the split. */
  split: string[]
  chatter: boolean
  can_pause: boolean
  max_members: number
  story: Story | null
  load: Load | null
}

/** A member's node has shown or settled a message. */
export interface Shown {
  author: string
  member: string
  /** Whom that member called host. */
  host: string
  what: 'shown' | 'settled'
}

export type LabEvent = { type: 'state'; state: State } | { type: 'shown'; shown: Shown }

export interface Scene {
  id: string
  title: string
  summary: string
}

export interface City {
  id: string
  name: string
}

export const linkBetween = (links: readonly Link[], a: string, b: string) => links.find((link) => (link.a === a && link.b === b) || (link.a === b && link.b === a))

export const hasFault = (link: Fault) => link.delay_ms > 0 || link.loss > 0 || link.cut

/** Lists the members that run or can run again. */
export const present = (state: State) => state.members.filter((member) => member.status !== 'lost')

export const isCutOff = ({ host, split }: State, name: string) => host !== '' && split.includes(name) !== split.includes(host)

/** Returns the round-trip time between a member and the host; null if they are not connected. */
export function rttToHost(state: State, name: string): number | null {
  const link = linkBetween(state.links, state.host, name)
  return link?.up === true && !isCutOff(state, name) ? link.rtt_ms : null
}

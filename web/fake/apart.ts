/** Members in another copy of a chat, and a host at which nothing gets through. Every member of the room is told the same. */
import type { Apart, Chat } from '../src/api/types.ts'
import type { Room, World } from './world.ts'

const MOVE_MS = 3_000

/** Shows a step towards people in another copy, or ends that. Names that nobody has are strangers. */
export function part(world: World, room: Room, step: Apart['step'] | null, names: string[] = []): void {
  const people = names.map((name) => ({ name, device: world.people.find((person) => person.name === name)?.device ?? `d-stranger-${name}` }))
  room.apart = step === null ? undefined : { step, people, ...(step === 'knocking' ? { code: '482913' } : {}) }
  world.tell(room, 'mode')
}

export function joinThem(world: World, room: Room): void {
  part(world, room, 'moving', room.apart?.people.map((person) => person.name))
  setTimeout(() => part(world, room, null), MOVE_MS)
}

/** From now on nothing gets through at the present host. */
export function stall(world: World, room: Room): void {
  room.stalled = room.host ?? undefined
  world.tell(room, 'mode')
}

/** What a member's view says about both. */
export function apartView(world: World, room: Room, me: string): Partial<Chat> {
  const { apart, stalled } = room
  const problem = { code: 'wrong-phase', title: 'The others continue without this device', detail: 'Ask a member for a new invite.' }
  return {
    apart,
    ...(apart?.step === 'ask_invite' ? { problem } : {}),
    ...(stalled === room.host && stalled !== me ? { can_continue: [{ device: stalled, name: world.by(stalled).name }] } : {}),
  }
}

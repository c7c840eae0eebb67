/** How simulated nodes reach each other, and who can come to them. */
import type { Member, Network } from '../src/api/types.ts'
import type { Room, World } from './world.ts'

/** Who is further away than this is reached through somebody else. */
const FAR_MS = 60

export function pathTo(world: World, room: Room, device: string, me: string): Pick<Member, 'path' | 'through'> {
  const rtt = world.rtt(me, device)
  if (device === me || rtt === null) return { path: null }
  const between = room.members.find((other) => other !== device && other !== me && world.by(other).online)
  return rtt < FAR_MS || between === undefined ? { path: 'direct' } : { path: 'relayed', through: world.by(between).name }
}

/** Nobody here has an open port: who is elsewhere cannot come. */
export function networkOf(world: World, device: string): Network {
  const connected = world.people.filter((other) => other.device !== device && other.online).length
  return { reach: 'near', port: 4001, open: [], mapped: false, relays: 0, connected, search: 'off', router: 'closed', clock_off_ms: 0 }
}

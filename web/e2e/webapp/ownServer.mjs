// A keeper that is a chat's server, and serves the site in DEMES_SITE.
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { member } from '../member.mjs'
import { freePort } from '../nodes.mjs'
import { eventually } from './visitor.mjs'

/** Restarts alice with a new chat. Returns her calls on that chat. */
export async function foundChat(nodes) {
  await nodes.kill('alice')
  const node = member(await nodes.restart('alice', '--local-mailboxes'))
  const { id } = await node.call('POST', '/chats', { title: 'Family' })
  return callsOnChat(node, id)
}

export function callsOnChat(node, id) {
  const call = (method, path, body) => node.call(method, `/chats/${id}${path}`, body)
  return {
    call,
    memberNamed: async (name) => (await call('GET', '')).members.find((one) => one.name === name),
    fileOf: async (text) => (await call('GET', '/messages')).messages.find((one) => one.text === text)?.files[0],
  }
}

export const freeOrigin = async () => `http://localhost:${await freePort()}`

/** Starts a server on loopback, with a profile of this name. */
export async function startKeeper(nodes, name, { origin, link }) {
  const ports = ['--port', String(await freePort()), '--p2p-port', String(await freePort())]
  const web = ['--web', origin, '--site-dir', process.env.DEMES_SITE]
  const args = ['serve', '--data', join(nodes.folder, name), '--name', name, '--loopback', ...ports, ...web, link]
  nodes.adopt(name, spawn(process.env.DEMES_BIN, args, { env: { ...process.env, DEMES_KEYCHAIN: 'off' }, stdio: process.env.DEMES_LOGS ? 'inherit' : 'ignore' }))
}

export const keeperLink = (nodes) => nodes.command('alice', ['invite', '--keeper']).trim()

/** Waits for a keeper's offer to be the server, and accepts it. */
export async function acceptServer(alice, name) {
  await eventually(`${name} offers to be the server`, async () => (await alice.memberNamed(name))?.server)
  await alice.call('PUT', '/server', { keeper: (await alice.memberNamed(name)).device, answer: 'on' })
}

export const saveButton = (message) => message.getByRole('button', { name: /^Save /u })

/** Saves the file of a message from its page, and returns where it is. */
export async function download(page, message) {
  const [saved] = await Promise.all([page.waitForEvent('download'), saveButton(message).click()])
  return saved.path()
}

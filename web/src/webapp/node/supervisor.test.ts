import { expect, test } from 'vitest'
import type { NodePort } from './bridge'
import { supervise } from './supervisor'

/** Nodes that answer with their number. Each starts when the test lets it. */
function nodes() {
  const all: { ready: () => void; fail: (error: Error) => void; crash: () => void; listeners: number; isStopped: boolean }[] = []
  const start = (onStop: (error: Error) => void) => new Promise<NodePort>((resolve, fail) => {
    const number = all.length
    const port: NodePort = {
      fetch: async () => new Response(String(number)),
      live() {
        node.listeners++
        return () => node.listeners--
      },
      check() {},
      checkNetwork() {},
      hidden() {},
      async stop() { node.isStopped = true },
    }
    const node = { ready: () => resolve(port), fail, crash: () => onStop(new Error('crash')), listeners: 0, isStopped: false }
    all.push(node)
  })
  return { all, start }
}

async function supervised() {
  const { all, start } = nodes()
  const givenUp: unknown[] = []
  const starting = supervise(start, (error) => givenUp.push(error))
  all[0]?.ready()
  return { all, givenUp, port: await starting }
}

const ask = async (port: NodePort) => (await port.fetch(new Request('http://localhost/'))).text()

test('a request and a subscription during a restart go to the new node', async () => {
  const { all, givenUp, port } = await supervised()
  all[0]?.crash()
  const answer = ask(port)
  port.live('', () => {}, () => {})
  port.live('', () => {}, () => {})()
  all[1]?.ready()
  expect([await answer, all[1]?.listeners, givenUp]).toEqual(['1', 1, []])
})

test('a node that keeps stopping is given up', async () => {
  const { all, givenUp } = await supervised()
  for (const node of all) {
    node.ready()
    node.crash()
  }
  expect([all.length, givenUp.length]).toEqual([4, 1])
})

test('a restart that fails is reported, and ends the requests', async () => {
  const { all, givenUp, port } = await supervised()
  all[0]?.crash()
  all[1]?.fail(new Error('full'))
  await expect(ask(port)).rejects.toThrow(TypeError)
  expect(givenUp).toEqual([new Error('full')])
})

test('a tab that hands over stops a node that is just restarting, and starts no other', async () => {
  const { all, port } = await supervised()
  all[0]?.crash()
  const stopping = port.stop()
  all[1]?.ready()
  await stopping
  all[1]?.crash()
  expect(all.map((node) => node.isStopped)).toEqual([false, true])
})

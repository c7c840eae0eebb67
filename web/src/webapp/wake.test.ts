import { afterEach, expect, it, vi } from 'vitest'
import type { Api } from '../api/client'
import type { Session } from '../state/session'
import { Store } from '../state/store'
import { renewWake, turnWakeOff, turnWakeOn } from './wake'

afterEach(() => vi.unstubAllGlobals())

/** A browser whose push service gives each subscription a new endpoint, and a node that stores the last one. */
function setUp(permission: NotificationPermission) {
  const node = { on: false, key: 'AQID', endpoint: '' }
  const wake = {
    get: async () => ({ on: node.on, subscribed: node.endpoint !== '', key: node.key }),
    subscribe: async (endpoint: string) => void Object.assign(node, { on: true, endpoint }),
    test: async () => undefined,
    unsubscribe: async () => void Object.assign(node, { on: false, endpoint: '' }),
  }
  const api = { wake } as unknown as Api
  const live = new Map<string, object>()
  let count = 0
  const pushManager = {
    getSubscription: async () => [...live.values()][0] ?? null,
    async subscribe(options: PushSubscriptionOptionsInit) {
      const endpoint = `https://push.example/${++count}`
      live.set(endpoint, { options, toJSON: () => ({ endpoint }), unsubscribe: async () => live.delete(endpoint) })
      return live.get(endpoint)
    },
  }
  vi.stubGlobal('navigator', { serviceWorker: { ready: Promise.resolve({ pushManager }), getRegistration: async () => ({ pushManager }) } })
  vi.stubGlobal('PushManager', Object)
  vi.stubGlobal('Notification', { permission, requestPermission: async () => permission })
  return { api, node, endpoints: () => [...live.keys()] }
}

it('subscribes only once it is turned on, and ends the endpoint that a removed server knows', async () => {
  const { api, node, endpoints } = setUp('granted')
  await renewWake(api)
  expect(endpoints()).toEqual([])
  await turnWakeOn({ api, store: new Store() } as Session)
  await renewWake(api)
  expect([node.endpoint, endpoints()]).toEqual(['https://push.example/1', ['https://push.example/1']])
  Object.assign(node, { key: 'BAUG', endpoint: '' })
  await renewWake(api)
  expect([node.endpoint, endpoints()]).toEqual(['https://push.example/2', ['https://push.example/2']])
  await turnWakeOff(api)
  expect([node.on, endpoints()]).toEqual([false, []])
})

it('stays off without the permission', async () => {
  const { api, node } = setUp('denied')
  await expect(turnWakeOn({ api, store: new Store() } as Session)).rejects.toThrow('Notifications aren’t allowed')
  expect(node.on).toBe(false)
})

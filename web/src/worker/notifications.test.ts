import { afterEach, expect, it, vi } from 'vitest'
import { showPush } from './notifications'

const chat = 'c'.repeat(32)

afterEach(() => void vi.unstubAllGlobals())

it('shows the newer card again for an overtaken push', async () => {
  const registration = { showNotification: vi.fn(), getNotifications: async () => [{ tag: chat, title: 'Family', body: 'Missed call' }] }
  vi.stubGlobal('self', { registration })
  await showPush({ chat, title: 'Family', body: 'Incoming call', isOvertaken: true })
  expect(registration.showNotification).toHaveBeenCalledWith('Family', expect.objectContaining({ body: 'Missed call', silent: true, renotify: false }))
})

import { expect, it } from 'vitest'
import type { Api } from '../api/client'
import { ApiError } from '../api/request'
import { Invites } from './invites'

const invite = (link: string) => ({ link, qr_svg: '', expires_at: '2999-01-01T00:00:00Z' })

it('shows a link again with today’s members, and makes a new one if it is not open any more', async () => {
  let made = 0
  let open = true
  const api = {
    invite: async () => invite(`link ${++made}`),
    inviteAgain: async (_chat: string, link: string) => {
      if (!open) throw new ApiError({ code: 'unknown-invite', title: '', detail: '' })
      return invite(`${link} with Bo`)
    },
  } as unknown as Api
  const invites = new Invites()
  expect((await invites.get(api, 'c')).link).toBe('link 1')
  expect((await invites.get(api, 'c')).link).toBe('link 1 with Bo')
  open = false
  expect((await invites.get(api, 'c')).link).toBe('link 2')
})

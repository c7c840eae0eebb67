import { cleanup, screen } from '@testing-library/react'
import { afterEach, describe, expect, it } from 'vitest'
import { Banners } from '../chat/Banners'
import { draw } from '../testing/draw'
import { chat, member } from '../testing/samples'
import { Members } from './Members'
import { versionNote, whyApart } from './versions'

afterEach(cleanup)

const tooOld = member('bob', { online: false, release: 'older', incompatible: true })

describe('members with other releases', () => {
  it('are not called offline if they cannot connect', () => {
    const members = [member('alice'), tooOld, member('carol', { release: 'newer' })]
    draw(<Members chat={chat({ members })} names={new Map(members.map((each) => [each.device, each.name]))} me="dev-alice" />)
    expect(screen.getByText(/can’t connect until they update DeMes/)).toBeTruthy()
    expect(screen.getByText('uses a newer version of DeMes')).toBeTruthy()
    expect(screen.queryByText(/offline/)).toBeNull()
  })

  it('are told apart by who has to update', () => {
    expect(whyApart([{ ...tooOld, release: 'newer' }])).toBe('can’t connect until you update DeMes')
    expect(whyApart([tooOld, member('bob')])).toBeNull()
    expect(versionNote([tooOld, member('bob')])).toBe('one device has to be updated')
    expect(versionNote([member('bob', { release: 'older' })])).toBeNull()
  })

  it('ask for an update where the chat needs it', () => {
    draw(<Banners chat={chat({ problem: { code: 'needs-update', title: '', detail: '' } })} />)
    expect(screen.getByText('Update DeMes to go on in this chat.')).toBeTruthy()
  })
})

import { expect, it } from 'vitest'
import { fragmentOf } from './fragment'

it('finds the secret in a sign-in address, however it was copied', () => {
  const address = 'http://[::1]:3000/#code=aB3-_x'
  for (const text of [address, ` ${address}\r\n`, `"${address}"`, `<${address}>`, `Open ${address}.`, address.replace('B', 'B\n'), 'code=aB3-_x']) {
    expect(fragmentOf(text)).toBe('code=aB3-_x')
  }
  expect(fragmentOf('“aB3-_x”')).toBe('token=aB3-_x')
  expect(fragmentOf(`${address}&join=demes%3A%2F%2Fjoin%23Ci`)).toBe('code=aB3-_x&join=demes%3A%2F%2Fjoin%23Ci')
})

import { expect, it } from 'vitest'
import cases from '../../../internal/text/tokenize/testdata/fits.json'
import { fitOf, FITS, fitting } from './fit'

it.each(cases)('$typed fits $name as the node says: $fit', ({ typed, name, fit }) => expect(FITS[fitOf(typed, name)]).toBe(fit))

it('lists the best fit first', () => {
  expect(fitting(['Irene', 'René Roy', 'Bob', 'René', 'rene'], 'rene', 'inside', (name) => name)).toEqual(['rene', 'René', 'René Roy', 'Irene'])
})

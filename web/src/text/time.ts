/** Formats times, numbers and lists in the language of the page. */

import { inSentence, locale, numberLocale, t } from '../words/words'
import { currentDay } from './today'

/** Formatters are slow to create, so they are kept. Each stays in the time zone in which it was created. */
const made = new Map<Intl.DateTimeFormatOptions, [string, Intl.DateTimeFormat]>()
function format(options: Intl.DateTimeFormatOptions): Intl.DateTimeFormat {
  const known = made.get(options)
  const where = locale() + currentDay()
  if (known?.[0] === where) return known[1]
  const fresh = new Intl.DateTimeFormat(locale(), options)
  made.set(options, [where, fresh])
  return fresh
}

const CLOCK = { hour: 'numeric', minute: '2-digit' } as const
const DAY = { weekday: 'long', day: 'numeric', month: 'long' } as const
const DAY_AND_YEAR = { day: 'numeric', month: 'long', year: 'numeric' } as const
const FULL = { dateStyle: 'full', timeStyle: 'short' } as const
const WEEKDAY = { weekday: 'short' } as const
const WEEKDAY_AND_TIME = { weekday: 'short', hour: 'numeric', minute: '2-digit' } as const
const SHORT = { day: 'numeric', month: 'short' } as const
const SHORT_WITH_YEAR = { ...SHORT, year: 'numeric' } as const

/** Returns the hours of the user's clock. */
export const clockHours = (): 12 | 24 => (format(CLOCK).resolvedOptions().hour12 === true ? 12 : 24)

/** A day of another year is shown with its year. */
const shortDay = (date: Date, now: number) => (date.getFullYear() === new Date(now).getFullYear() ? SHORT : SHORT_WITH_YEAR)

const DAY_MS = 86_400_000
const WEEK_MS = 7 * DAY_MS

function valid(time: string): Date | null {
  const date = new Date(time)
  return Number.isNaN(date.getTime()) ? null : date
}

export function clockTime(time: string): string {
  const date = valid(time)
  return date === null ? '' : format(CLOCK).format(date)
}

export function fullTime(time: string): string {
  const date = valid(time)
  return date === null ? t('unknown time') : format(FULL).format(date)
}

export function formatDate(time: string): string {
  const known = valid(time)
  return known === null ? t('unknown date') : format(DAY_AND_YEAR).format(known)
}

/** Returns the local date, such as 2026-11-05. */
export function dayKey(time: string): string {
  const date = valid(time)
  if (date === null) return ''
  return [date.getFullYear(), date.getMonth() + 1, date.getDate()].map((part) => String(part).padStart(2, '0')).join('-')
}

/** Whether a time is on the day of another one. */
const isDay = (time: string, other: number) => dayKey(time) === dayKey(new Date(other).toISOString())

/** Returns a time of the day before. Not every day has 24 hours. */
const dayBefore = (now: number) => new Date(now).setHours(-12)

export function dayName(time: string, now: number): string {
  const date = valid(time)
  if (date === null) return ''
  if (isDay(time, now)) return t('Today')
  if (isDay(time, dayBefore(now))) return t('Yesterday')
  return date.getFullYear() === new Date(now).getFullYear() ? format(DAY).format(date) : format(DAY_AND_YEAR).format(date)
}

/** Formats a time that is a few days away: "17:30", "Tue 08:00". */
export function shortTime(time: string, now: number): string {
  const date = valid(time)
  if (date === null || isDay(time, now)) return clockTime(time)
  return format(Math.abs(date.getTime() - now) < WEEK_MS - DAY_MS ? WEEKDAY_AND_TIME : shortDay(date, now)).format(date)
}

/** Says when somebody was last online: "last seen today at 14:03". */
export function lastSeen(time: string, now: number): string {
  if (isDay(time, now)) return t('last seen today at {time}', { time: clockTime(time) })
  if (isDay(time, dayBefore(now))) return t('last seen yesterday at {time}', { time: clockTime(time) })
  return t('last seen on {date}', { date: formatDate(time) })
}

/** Formats a latency: "0.4 ms", "12 ms", "1.2 s". */
export function formatDelay(ms: number | null | undefined): string {
  if (ms === null || ms === undefined || !Number.isFinite(ms)) return t('unreachable')
  if (ms < 9.95) return `${number(ms, 1)} ms`
  if (ms < 1000) return `${number(ms)} ms`
  return `${number(ms / 1000, 1)} s`
}

const UNITS = [['week', 604_800], ['day', 86_400], ['hour', 3_600], ['minute', 60], ['second', 1]] as const

/** Formats a duration in the largest unit that is exact: "1 day", "36 hours". */
export function formatDuration(seconds: number): string {
  return counted(UNITS.find(([, each]) => seconds % each === 0), seconds)
}

/** Formats a number of whole units: "36 hours". */
function counted([unit, length]: (typeof UNITS)[number] = UNITS[4], seconds: number): string {
  return new Intl.NumberFormat(locale(), { style: 'unit', unit, unitDisplay: 'long' }).format(Math.floor(seconds / length))
}

/** Formats the remaining time roughly: "3 hours". Empty if none is left. */
export function timeLeft(until: string, now: number): string {
  const date = valid(until)
  const seconds = date === null ? 0 : Math.floor((date.getTime() - now) / 1000)
  return seconds <= 0 ? '' : counted(UNITS.find(([, each]) => seconds >= each), seconds)
}

/** Formats the remaining minutes and seconds: "9:05". */
export function countdown(until: string, now: number): string {
  const seconds = Math.max(0, Math.ceil(((valid(until)?.getTime() ?? now) - now) / 1000))
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`
}

const number = (value: number, digits = 0) => new Intl.NumberFormat(numberLocale(), { minimumFractionDigits: digits, maximumFractionDigits: digits }).format(value)
export const formatNumber = (value: number) => number(value)

/** Formats a number of unread messages: "" for none, at most "99+". */
export const formatUnread = (value: number) => (value === 0 ? '' : value > 99 ? `${number(99)}+` : number(value))

/** "Ann", "Ann and Bo", "Ann, Bo and Cy". */
export function formatList(names: readonly string[], type: Intl.ListFormatType = 'conjunction'): string {
  return new Intl.ListFormat(locale(), { type }).format(names.map(inSentence))
}

/** Formats a past time for the chat list: "14:03" today, "Tue" within a week, else the date. */
export function listTime(time: string, now: number): string {
  const date = valid(time)
  if (date === null) return ''
  if (isDay(time, now)) return clockTime(time)
  return format(now - date.getTime() < WEEK_MS - DAY_MS ? WEEKDAY : shortDay(date, now)).format(date)
}

/** The texts of starred messages, unread marks, and what a person hides. */
import type { Translations } from './words'

export const marks = {
  'Star': ['Mit Stern markieren', 'ستاره‌دار کردن'],
  'Remove star': ['Stern entfernen', 'برداشتن ستاره'],
  'starred': ['mit Stern', 'ستاره‌دار'],
  'Starred messages': ['Nachrichten mit Stern', 'پیام‌های ستاره‌دار'],
  'No starred messages. Star one in its menu to find it here.': [
    'Keine Nachrichten mit Stern. Markiere eine in ihrem Menü, um sie hier zu finden.', 'پیام ستاره‌داری نیست. پیامی را از منوی آن ستاره‌دار کنید تا اینجا پیدایش کنید.'],
  'Only you see your stars, on all your devices.': ['Nur du siehst deine Sterne, auf all deinen Geräten.', 'ستاره‌هایتان را فقط خودتان می‌بینید، روی همهٔ دستگاه‌هایتان.'],
  'Mark as unread': ['Als ungelesen markieren', 'علامت‌گذاری به‌عنوان خوانده‌نشده'],
  'Mark as read': ['Als gelesen markieren', 'علامت‌گذاری به‌عنوان خوانده‌شده'],
  'marked as unread': ['als ungelesen markiert', 'علامت‌خورده به‌عنوان خوانده‌نشده'],
  'Hide read receipts': ['Lesebestätigungen verbergen', 'پنهان کردن رسید خواندن'],
  'Other people aren’t told what you read from now on. This holds for all your devices.': [
    'Andere erfahren nicht, was du von jetzt an liest. Das gilt für all deine Geräte.', 'از این پس به دیگران گفته نمی‌شود چه خوانده‌اید. این برای همهٔ دستگاه‌های شماست.'],
  'Hide when you were last seen': ['Verbergen, wann du zuletzt online warst', 'پنهان کردن آخرین بازدید'],
  'A message’s details can tell members when you came online.': ['Die Details einer Nachricht können Mitgliedern verraten, wann du online gekommen bist.', 'جزئیات پیام می‌تواند به اعضا بگوید کی آنلاین شدید.'],
} satisfies Record<string, Translations>

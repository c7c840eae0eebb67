<?xml version="1.0" encoding="utf-8"?>
<!-- Generated from web/locales. -->
<resources>
  <string name="preview">این برنامه پیش‌نمایش است و پیش از انتشار روی هیچ گوشی‌ای اجرا نشده است.</string>
  <string name="starting">در حال باز کردن DeMes…</string>
  <string name="retry">دوباره تلاش کنید</string>
  <string name="quit">خروج</string>
  <string name="stopped">DeMes متوقف شده است</string>
  <string name="stopped_detail">برای دریافت دوبارهٔ پیام‌ها آن را باز کنید.</string>
  <string name="page_failed">صفحه نمایش داده نمی‌شود</string>
  <string name="old_webview">«Android System WebView» و Chrome را به‌روز کنید و دوباره تلاش کنید. DeMes به نسخهٔ %1$d یا جدیدتر نیاز دارد.</string>
  <string name="no_app">هیچ برنامه‌ای در این گوشی نمی‌تواند آن را باز کند.</string>
  <string name="refused_file">\\u200fDeMes نمی‌تواند از آنجا فایل بگیرد. آن را در برنامهٔ دیگری، مثل «فایل‌ها»، انتخاب کنید.</string>
  <string name="too_many_files">هر بار حداکثر %1$d فایل هم‌رسانی کنید.</string>
  <string name="nothing_shared">برنامهٔ دیگر چیزی برای هم‌رسانی به DeMes نداد.</string>
  <string name="channel_messages">پیام‌ها</string>
  <string name="channel_silent">پیام‌های بی‌صدا</string>
  <string name="channel_notices">مشکل‌ها و اطلاعیه‌ها</string>
  <string name="channel_running">اجرا در پس‌زمینه</string>
  <string name="running">\\u200fDeMes در حال اجراست</string>
  <string name="microphone">\\u200fDeMes در حال استفاده از میکروفون است</string>
  <string name="saving_detail">در مصرف باتری صرفه‌جویی می‌کند. پیام‌ها ممکن است دیر برسند.</string>
  <string name="connected_detail">متصل می‌ماند. باتری بیشتری مصرف می‌شود.</string>
  <string name="save_battery">صرفه‌جویی در باتری</string>
  <string name="stay_connected">متصل ماندن</string>
  <string name="reply">پاسخ</string>
  <string name="mark_read">علامت‌گذاری به‌عنوان خوانده‌شده</string>
</resources>

<?xml version="1.0" encoding="utf-8"?>
<!-- Generated from web/locales. -->
<resources>
  <string name="preview">هذا التطبيق نسخة تجريبية. لم يُشغَّل قط على هاتف قبل إصداره.</string>
  <string name="starting">جارٍ فتح DeMes…</string>
  <string name="retry">حاول مجددًا</string>
  <string name="quit">إنهاء</string>
  <string name="stopped">توقف DeMes</string>
  <string name="stopped_detail">افتحه لتصلك الرسائل مجددًا.</string>
  <string name="page_failed">يتعذّر عرض الصفحة</string>
  <string name="old_webview">حدّث «Android System WebView» وChrome، ثم حاول مجددًا. يتطلب DeMes الإصدار %1$d أو أحدث.</string>
  <string name="no_app">لا يوجد على هذا الهاتف تطبيق يمكنه فتح ذلك.</string>
  <string name="refused_file">لا يستطيع DeMes أخذ ملف من هناك. اختره من تطبيق آخر، مثل «الملفات».</string>
  <string name="too_many_files">الحد الأقصى لعدد الملفات في المشاركة الواحدة هو %1$d.</string>
  <string name="nothing_shared">لم يقدّم التطبيق الآخر إلى DeMes شيئًا لمشاركته.</string>
  <string name="channel_messages">الرسائل</string>
  <string name="channel_silent">رسائل دون صوت</string>
  <string name="channel_notices">المشكلات والتنبيهات</string>
  <string name="channel_running">العمل في الخلفية</string>
  <string name="running">DeMes قيد التشغيل</string>
  <string name="microphone">يستخدم DeMes الميكروفون</string>
  <string name="saving_detail">يوفّر البطارية. قد تتأخر الرسائل.</string>
  <string name="connected_detail">يبقى متصلًا. يزيد هذا استهلاك البطارية.</string>
  <string name="save_battery">توفير البطارية</string>
  <string name="stay_connected">البقاء متصلًا</string>
  <string name="reply">رد</string>
  <string name="mark_read">تحديد كمقروءة</string>
</resources>

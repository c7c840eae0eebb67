<?xml version="1.0" encoding="utf-8"?>
<!-- Generated from web/locales. -->
<resources>
  <string name="preview">Это предварительная версия приложения. До выпуска её ни разу не запускали на телефоне.</string>
  <string name="starting">DeMes открывается…</string>
  <string name="retry">Попробуйте снова</string>
  <string name="quit">Завершить</string>
  <string name="stopped">DeMes остановился</string>
  <string name="stopped_detail">Откройте его, чтобы снова получать сообщения.</string>
  <string name="page_failed">Не удаётся показать страницу</string>
  <string name="old_webview">Обновите «Android System WebView» и Chrome и повторите попытку. Для DeMes нужна версия %1$d или новее.</string>
  <string name="no_app">Ни одно приложение на этом телефоне не может это открыть.</string>
  <string name="refused_file">DeMes не может взять файл оттуда. Выберите его в другом приложении, например в «Файлах».</string>
  <string name="too_many_files">Максимум файлов за один раз: %1$d.</string>
  <string name="nothing_shared">Другое приложение ничего не передало в DeMes.</string>
  <string name="channel_messages">Сообщения</string>
  <string name="channel_silent">Сообщения без звука</string>
  <string name="channel_notices">Проблемы и оповещения</string>
  <string name="channel_running">Работа в фоне</string>
  <string name="running">DeMes работает</string>
  <string name="microphone">DeMes использует микрофон</string>
  <string name="saving_detail">Экономит заряд. Сообщения могут задерживаться.</string>
  <string name="connected_detail">Остаётся на связи. Батарея расходуется сильнее.</string>
  <string name="save_battery">Экономить заряд</string>
  <string name="stay_connected">Оставаться на связи</string>
  <string name="reply">Ответить</string>
  <string name="mark_read">Отметить прочитанным</string>
</resources>

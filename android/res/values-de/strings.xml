<?xml version="1.0" encoding="utf-8"?>
<!-- Generated from web/locales. -->
<resources>
  <string name="preview">Diese App ist eine Vorschau. Sie lief vor ihrer Veröffentlichung auf keinem Telefon.</string>
  <string name="starting">DeMes wird geöffnet …</string>
  <string name="retry">Noch einmal versuchen</string>
  <string name="quit">Beenden</string>
  <string name="stopped">DeMes wurde angehalten</string>
  <string name="stopped_detail">Öffne es, um wieder Nachrichten zu bekommen.</string>
  <string name="page_failed">Die Seite kann nicht angezeigt werden</string>
  <string name="old_webview">Aktualisiere „Android System WebView“ und Chrome, und versuch es noch einmal. DeMes braucht Version %1$d oder neuer.</string>
  <string name="no_app">Keine App auf diesem Telefon kann das öffnen.</string>
  <string name="refused_file">DeMes kann von dort keine Datei annehmen. Wähle sie in einer anderen App, etwa in „Dateien“.</string>
  <string name="too_many_files">Teile höchstens %1$d Dateien auf einmal.</string>
  <string name="nothing_shared">Die andere App hat DeMes nichts zum Teilen gegeben.</string>
  <string name="channel_messages">Nachrichten</string>
  <string name="channel_silent">Nachrichten ohne Ton</string>
  <string name="channel_notices">Probleme und Hinweise</string>
  <string name="channel_running">Läuft im Hintergrund</string>
  <string name="running">DeMes läuft</string>
  <string name="microphone">DeMes verwendet das Mikrofon</string>
  <string name="saving_detail">Schont den Akku. Nachrichten können später kommen.</string>
  <string name="connected_detail">Bleibt verbunden. Das braucht mehr Akku.</string>
  <string name="save_battery">Akku schonen</string>
  <string name="stay_connected">Verbunden bleiben</string>
  <string name="reply">Antworten</string>
  <string name="mark_read">Als gelesen markieren</string>
</resources>

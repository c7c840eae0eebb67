<?xml version="1.0" encoding="utf-8"?>
<!-- Generated from web/locales. -->
<resources>
  <string name="preview">Esta app es una versión preliminar. Nunca se ejecutó en un teléfono antes de su publicación.</string>
  <string name="starting">Abriendo DeMes…</string>
  <string name="retry">Vuelve a intentarlo</string>
  <string name="quit">Salir</string>
  <string name="stopped">DeMes se detuvo</string>
  <string name="stopped_detail">Ábrelo para volver a recibir mensajes.</string>
  <string name="page_failed">No se puede mostrar la página</string>
  <string name="old_webview">Actualiza «Android System WebView» y Chrome, y vuelve a intentarlo. DeMes necesita la versión %1$d o posterior.</string>
  <string name="no_app">Ninguna app de este teléfono puede abrir eso.</string>
  <string name="refused_file">DeMes no puede tomar un archivo de ahí. Elígelo en otra app, como Archivos.</string>
  <string name="too_many_files">Comparte hasta %1$d archivos a la vez.</string>
  <string name="nothing_shared">La otra app no le dio a DeMes nada que compartir.</string>
  <string name="channel_messages">Mensajes</string>
  <string name="channel_silent">Mensajes sin sonido</string>
  <string name="channel_notices">Problemas y avisos</string>
  <string name="channel_running">En marcha en segundo plano</string>
  <string name="running">DeMes está en marcha</string>
  <string name="microphone">DeMes está usando el micrófono</string>
  <string name="saving_detail">Ahorra batería. Los mensajes pueden retrasarse.</string>
  <string name="connected_detail">Mantiene la conexión. Esto gasta más batería.</string>
  <string name="save_battery">Ahorrar batería</string>
  <string name="stay_connected">Mantener la conexión</string>
  <string name="reply">Responder</string>
  <string name="mark_read">Marcar como leído</string>
</resources>

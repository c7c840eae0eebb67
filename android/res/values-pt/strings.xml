<?xml version="1.0" encoding="utf-8"?>
<!-- Generated from web/locales. -->
<resources>
  <string name="preview">Este app é uma versão prévia. Ele nunca foi executado em um celular antes do lançamento.</string>
  <string name="starting">Abrindo o DeMes…</string>
  <string name="retry">Tente de novo</string>
  <string name="quit">Encerrar</string>
  <string name="stopped">O DeMes parou</string>
  <string name="stopped_detail">Abra-o para voltar a receber mensagens.</string>
  <string name="page_failed">Não é possível mostrar a página</string>
  <string name="old_webview">Atualize o “Android System WebView” e o Chrome e tente de novo. O DeMes precisa da versão %1$d ou posterior.</string>
  <string name="no_app">Nenhum app deste celular consegue abrir isso.</string>
  <string name="refused_file">O DeMes não pode pegar um arquivo de lá. Escolha-o em outro app, como o Arquivos.</string>
  <string name="too_many_files">Compartilhe até %1$d arquivos por vez.</string>
  <string name="nothing_shared">O outro app não passou nada para o DeMes compartilhar.</string>
  <string name="channel_messages">Mensagens</string>
  <string name="channel_silent">Mensagens sem som</string>
  <string name="channel_notices">Problemas e avisos</string>
  <string name="channel_running">Execução em segundo plano</string>
  <string name="running">O DeMes está em execução</string>
  <string name="microphone">O DeMes está usando o microfone</string>
  <string name="saving_detail">Economiza bateria. As mensagens podem atrasar.</string>
  <string name="connected_detail">Mantém a conexão. Isso gasta mais bateria.</string>
  <string name="save_battery">Economizar bateria</string>
  <string name="stay_connected">Manter a conexão</string>
  <string name="reply">Responder</string>
  <string name="mark_read">Marcar como lida</string>
</resources>

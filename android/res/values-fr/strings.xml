<?xml version="1.0" encoding="utf-8"?>
<!-- Generated from web/locales. -->
<resources>
  <string name="preview">Cette appli est une préversion. Elle n’a jamais été exécutée sur un téléphone avant sa publication.</string>
  <string name="starting">Ouverture de DeMes…</string>
  <string name="retry">Réessayez</string>
  <string name="quit">Quitter</string>
  <string name="stopped">DeMes s’est arrêté</string>
  <string name="stopped_detail">Ouvrez-le pour recevoir de nouveau des messages.</string>
  <string name="page_failed">Impossible d’afficher la page</string>
  <string name="old_webview">Mettez à jour « Android System WebView » et Chrome, puis réessayez. DeMes nécessite la version %1$d ou ultérieure.</string>
  <string name="no_app">Aucune appli de ce téléphone ne peut ouvrir cela.</string>
  <string name="refused_file">DeMes ne peut pas prendre de fichier à cet endroit. Choisissez-le dans une autre appli, comme Fichiers.</string>
  <string name="too_many_files">Partagez %1$d fichiers au plus à la fois.</string>
  <string name="nothing_shared">L’autre appli n’a rien donné à partager à DeMes.</string>
  <string name="channel_messages">Messages</string>
  <string name="channel_silent">Messages silencieux</string>
  <string name="channel_notices">Problèmes et avis</string>
  <string name="channel_running">Activité en arrière-plan</string>
  <string name="running">DeMes est actif</string>
  <string name="microphone">DeMes utilise le micro</string>
  <string name="saving_detail">Économise la batterie. Les messages peuvent arriver en retard.</string>
  <string name="connected_detail">Reste connecté. Cela consomme plus de batterie.</string>
  <string name="save_battery">Économiser la batterie</string>
  <string name="stay_connected">Garder la connexion</string>
  <string name="reply">Répondre</string>
  <string name="mark_read">Marquer comme lu</string>
</resources>

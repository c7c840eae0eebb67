<?xml version="1.0" encoding="utf-8"?>
<!-- Generated from web/locales. -->
<resources>
  <string name="preview">此应用是预览版，发布前从未在手机上运行过。</string>
  <string name="starting">正在打开 DeMes…</string>
  <string name="retry">重试</string>
  <string name="quit">退出</string>
  <string name="stopped">DeMes 已停止</string>
  <string name="stopped_detail">打开它即可重新接收消息。</string>
  <string name="page_failed">无法显示页面</string>
  <string name="old_webview">请更新“Android System WebView”和 Chrome，然后重试。DeMes 需要版本 %1$d 或更高。</string>
  <string name="no_app">此手机上没有应用能打开它。</string>
  <string name="refused_file">DeMes 无法从那里获取文件。请在其他应用（如“文件”）中选择。</string>
  <string name="too_many_files">一次最多分享 %1$d 个文件。</string>
  <string name="nothing_shared">另一个应用没有给 DeMes 任何可分享的内容。</string>
  <string name="channel_messages">消息</string>
  <string name="channel_silent">无声消息</string>
  <string name="channel_notices">问题和提示</string>
  <string name="channel_running">后台运行</string>
  <string name="running">DeMes 正在运行</string>
  <string name="microphone">DeMes 正在使用麦克风</string>
  <string name="saving_detail">省电。消息可能会延迟。</string>
  <string name="connected_detail">保持连接。这会更耗电。</string>
  <string name="save_battery">省电</string>
  <string name="stay_connected">保持连接</string>
  <string name="reply">回复</string>
  <string name="mark_read">标为已读</string>
</resources>

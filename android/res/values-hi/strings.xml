<?xml version="1.0" encoding="utf-8"?>
<!-- Generated from web/locales. -->
<resources>
  <string name="preview">यह ऐप प्रीव्यू है। रिलीज़ से पहले इसे कभी किसी फ़ोन पर नहीं चलाया गया।</string>
  <string name="starting">DeMes खुल रहा है…</string>
  <string name="retry">फिर कोशिश करें</string>
  <string name="quit">बंद करें</string>
  <string name="stopped">DeMes रुक गया है</string>
  <string name="stopped_detail">फिर से मैसेज पाने के लिए इसे खोलें।</string>
  <string name="page_failed">पेज नहीं दिखाया जा सकता</string>
  <string name="old_webview">“Android System WebView” और Chrome अपडेट करें, फिर दोबारा कोशिश करें। DeMes को वर्ज़न %1$d या उसके बाद का चाहिए।</string>
  <string name="no_app">इस फ़ोन का कोई ऐप इसे नहीं खोल सकता।</string>
  <string name="refused_file">DeMes वहाँ से फ़ाइल नहीं ले सकता। इसे किसी दूसरे ऐप में चुनें, जैसे Files में।</string>
  <string name="too_many_files">एक बार में ज़्यादा से ज़्यादा %1$d फ़ाइलें शेयर करें।</string>
  <string name="nothing_shared">दूसरे ऐप ने DeMes को शेयर करने के लिए कुछ नहीं दिया।</string>
  <string name="channel_messages">मैसेज</string>
  <string name="channel_silent">बिना आवाज़ के मैसेज</string>
  <string name="channel_notices">समस्याएँ और सूचनाएँ</string>
  <string name="channel_running">बैकग्राउंड में चल रहा है</string>
  <string name="running">DeMes चल रहा है</string>
  <string name="microphone">DeMes माइक इस्तेमाल कर रहा है</string>
  <string name="saving_detail">बैटरी बचती है। मैसेज देर से आ सकते हैं।</string>
  <string name="connected_detail">कनेक्टेड रहता है। इसमें बैटरी ज़्यादा लगती है।</string>
  <string name="save_battery">बैटरी बचाएँ</string>
  <string name="stay_connected">कनेक्टेड रहें</string>
  <string name="reply">जवाब दें</string>
  <string name="mark_read">पढ़ा हुआ मार्क करें</string>
</resources>

package desktop

import (
	"encoding/xml"
	"fmt"
	"strings"
)

// bundleID is the identifier of DeMes.app.
const bundleID = "io.github.demes-chat.demes"

// launchAgent is a job of macOS's launchd. Without AbandonProcessGroup, launchd would end what
// the program has started when the program returns.
const launchAgent = xml.Header + `<!DOCTYPE plist PUBLIC "-//Apple//DTD PLIST 1.0//EN" "http://www.apple.com/DTDs/PropertyList-1.0.dtd">
<plist version="1.0">
<dict>
	<key>Label</key><string>%s</string>
	<key>ProgramArguments</key><array>%s</array>
	<key>RunAtLoad</key><true/>
	<key>AbandonProcessGroup</key><true/>
	<key>LimitLoadToSessionType</key><string>Aqua</string>
	<key>ProcessType</key><string>Interactive</string>
	<key>AssociatedBundleIdentifiers</key><array><string>` + bundleID + `</string></array>
</dict>
</plist>
`

// LaunchAgent returns the label and the property list with which macOS starts the program.
func (a Autostart) LaunchAgent() (label string, plist []byte) {
	label = strings.TrimSuffix(bundleID, "demes") + a.Name
	var words strings.Builder
	for _, word := range append([]string{a.Program}, a.Args...) {
		words.WriteString("<string>")
		_ = xml.EscapeText(&words, []byte(word)) // a builder takes everything
		words.WriteString("</string>")
	}
	return label, fmt.Appendf(nil, launchAgent, label, words.String())
}

package node

import (
	"context"

	"github.com/demes-chat/demes"
)

// NetworkSettings returns whom this node may contact besides the members, and the address of the browser app.
func (n *Node) NetworkSettings(context.Context) demes.NetworkSettings {
	settings := n.mail.FillSettings(n.transport.Settings())
	settings.WebApp = n.WebApp()
	return settings
}

// ChangeNetworkSettings applies and persists the settings that are set in change. If one is refused, none changes.
func (n *Node) ChangeNetworkSettings(_ context.Context, change demes.NetworkChange) (err error) {
	var webApp string
	if change.WebApp != nil {
		webApp, err = parseWebApp(*change.WebApp)
	}
	connections := demes.NetworkChange{DHT: change.DHT, PortMapping: change.PortMapping, Mailboxes: change.Mailboxes}
	if err == nil && connections != (demes.NetworkChange{}) {
		err = n.mail.ApplySettings(connections, n.transport.ChangeSettings)
	}
	if change.Mailboxes != nil {
		n.chats.PublishAllLater()
	}
	if err == nil && change.WebApp != nil {
		err = n.storeWebApp(webApp)
	}
	return err
}

package nat

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/huin/goupnp/dcps/internetgateway2"
	natpmp "github.com/jackpal/go-nat-pmp"
	"github.com/libp2p/go-netroute"
)

// gateway is a home router that opens ports when it is asked.
type gateway interface {
	// open lets others in at an outside port, and returns where that is. The router
	// may choose another port.
	open(ctx context.Context, protocol string, inside, outside int, lease time.Duration) (netip.AddrPort, error)
	shut(ctx context.Context, protocol string, inside, outside int)
}

// findGateway asks the local network for a router that opens ports; nil: none does.
func findGateway(ctx context.Context) gateway {
	found := make(chan gateway, 2)
	for _, find := range []func(context.Context) (gateway, error){findNATPMP, findUPnP} {
		go func() { // ends with the context
			router, err := find(ctx)
			if err != nil {
				router = nil
			}
			found <- router
		}()
	}
	for range 2 {
		select {
		case router := <-found:
			if router != nil {
				return router
			}
		case <-ctx.Done():
			return nil
		}
	}
	return nil
}

// pmpGateway speaks NAT-PMP (RFC 6886).
type pmpGateway struct{ client *natpmp.Client }

// anywhere stands for the internet when the system is asked for its route there: Linux names
// none for 0.0.0.0. Nothing is sent to it.
var anywhere = net.IPv4(192, 0, 2, 1)

func findNATPMP(context.Context) (gateway, error) {
	routes, err := netroute.New()
	if err != nil {
		return nil, err
	}
	_, router, _, err := routes.Route(anywhere)
	if err != nil || router == nil {
		return nil, errors.Join(err, errors.New("no router"))
	}
	client := natpmp.NewClientWithTimeout(router, 2*time.Second)
	if _, err := client.GetExternalAddress(); err != nil {
		return nil, err
	}
	return pmpGateway{client}, nil
}

func (g pmpGateway) open(_ context.Context, protocol string, inside, outside int, lease time.Duration) (at netip.AddrPort, err error) {
	made, err := g.client.AddPortMapping(protocol, inside, outside, int(lease.Seconds()))
	if err != nil {
		return at, err
	}
	answer, err := g.client.GetExternalAddress()
	if err != nil {
		return at, err
	}
	return netip.AddrPortFrom(netip.AddrFrom4(answer.ExternalIPAddress), made.MappedExternalPort), nil
}

func (g pmpGateway) shut(_ context.Context, protocol string, inside, _ int) {
	_, _ = g.client.AddPortMapping(protocol, inside, 0, 0)
}

// upnpClient is what the three kinds of UPnP connections have in common.
type upnpClient interface {
	GetExternalIPAddressCtx(context.Context) (string, error)
	AddPortMappingCtx(ctx context.Context, remoteHost string, externalPort uint16, protocol string, internalPort uint16,
		internalClient string, enabled bool, description string, lease uint32) error
	DeletePortMappingCtx(ctx context.Context, remoteHost string, externalPort uint16, protocol string) error
	LocalAddr() net.IP
}

// upnpGateway speaks UPnP.
type upnpGateway struct{ client upnpClient }

func findUPnP(ctx context.Context) (gateway, error) {
	found := make(chan []upnpClient, 3)
	go func() {
		clients, _, _ := internetgateway2.NewWANIPConnection1ClientsCtx(ctx)
		found <- generally(clients)
	}()
	go func() {
		clients, _, _ := internetgateway2.NewWANIPConnection2ClientsCtx(ctx)
		found <- generally(clients)
	}()
	go func() {
		clients, _, _ := internetgateway2.NewWANPPPConnection1ClientsCtx(ctx)
		found <- generally(clients)
	}()
	for range 3 {
		for _, client := range <-found {
			if _, err := client.GetExternalIPAddressCtx(ctx); err == nil && client.LocalAddr() != nil {
				return upnpGateway{client}, nil
			}
		}
	}
	return nil, errors.New("no router speaks UPnP")
}

func generally[T upnpClient](clients []T) (out []upnpClient) {
	for _, client := range clients {
		out = append(out, client)
	}
	return out
}

func (g upnpGateway) open(ctx context.Context, protocol string, inside, outside int, lease time.Duration) (at netip.AddrPort, err error) {
	address, err := g.client.GetExternalIPAddressCtx(ctx)
	if err != nil {
		return at, err
	}
	ip, err := netip.ParseAddr(address)
	if err != nil {
		return at, fmt.Errorf("the router's address: %w", err)
	}
	// Some routers know no leases: then the port stays open until it is closed.
	for _, seconds := range []uint32{uint32(lease.Seconds()), 0} {
		err = g.client.AddPortMappingCtx(ctx, "", uint16(outside), upnpName(protocol), uint16(inside), g.client.LocalAddr().String(), true, "DeMes", seconds)
		if err == nil {
			return netip.AddrPortFrom(ip, uint16(outside)), nil
		}
	}
	return at, err
}

func (g upnpGateway) shut(ctx context.Context, protocol string, _, outside int) {
	_ = g.client.DeletePortMappingCtx(ctx, "", uint16(outside), upnpName(protocol))
}

func upnpName(protocol string) string {
	if protocol == "tcp" {
		return "TCP"
	}
	return "UDP"
}

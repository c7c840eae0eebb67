package council

import (
	"errors"
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/demes-chat/demes"
)

// SetCouncil sets whom the settled log names as voters. Call it after New, and whenever
// the log names others.
func (g *Group) SetCouncil(devices []demes.DeviceID) { g.replica.setCouncil(g.peers.ids(devices)) }

// Reconfigure makes these devices the council, by one joint change. The settled log has
// to name them before. The host has to stay a voter; to leave, it hands over first. nil
// means that the change has begun: Changing reports whether it is still under way, and
// Voters what came of it.
func (g *Group) Reconfigure(now demes.Now, voters []demes.DeviceID) error {
	g.clock.set(now)
	ids, err := g.peers.checkVoters(voters)
	if err != nil {
		return fmt.Errorf("change council: %w", err)
	}
	if !slices.Contains(ids, g.replica.self) {
		return errors.New("change council: the host must stay in it; hand over first")
	}
	return g.hosting.change(ids)
}

// changeTo returns the joint change that gives voters a vote and takes it from gone.
func changeTo(voters, gone []uint64) *pb.ConfChangeV2 {
	cc := &pb.ConfChangeV2{Transition: pb.ConfChangeTransitionJointImplicit.Enum()}
	for _, id := range voters {
		cc.Changes = append(cc.Changes, &pb.ConfChangeSingle{Type: pb.ConfChangeAddNode.Enum(), NodeId: &id})
	}
	for _, id := range gone {
		cc.Changes = append(cc.Changes, &pb.ConfChangeSingle{Type: pb.ConfChangeRemoveNode.Enum(), NodeId: &id})
	}
	return cc
}

// decodeChange reads the change that an entry carries. It returns all voters of the new
// council, or none for the entry that ends a joint configuration.
func decodeChange(data []byte) (voters []uint64, err error) {
	cc := &pb.ConfChangeV2{}
	if err := proto.Unmarshal(data, cc); err != nil {
		return nil, refuse("malformed change of the council: %v", err)
	}
	if cc.LeaveJoint() {
		return nil, nil
	}
	for _, c := range cc.GetChanges() {
		if c.GetType() != pb.ConfChangeAddNode {
			return nil, refuse("change of the council with %v", c.GetType())
		}
		voters = append(voters, c.GetNodeId())
	}
	if !validSide(voters) || len(voters) == 0 || cc.GetTransition() != pb.ConfChangeTransitionJointImplicit {
		return nil, refuse("change of the council to %d voters, %v", len(voters), cc.GetTransition())
	}
	return voters, nil
}

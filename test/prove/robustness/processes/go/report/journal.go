// Reads the journal of a member's Raft log (member-hooks.ts) as if it were etcd's WAL.

package report

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"go.uber.org/zap"
	"google.golang.org/protobuf/encoding/protowire"

	"go.etcd.io/raft/v3/raftpb"
)

type journalBlock struct {
	Commit  uint64
	Entries []struct {
		Index, Term uint64
		Type        string
		Data        []byte
	}
}

// Maps the field numbers of Quorate's InternalRequest to those of etcd's InternalRaftRequest.
var etcdFields = map[protowire.Number]protowire.Number{
	10: 4, // put
	11: 5, // delete_range
	12: 6, // txn
	13: 8, // lease_grant
	14: 9, // lease_revoke
	16: 7, // compaction
}

const (
	lastHeaderField  = 9
	memberAttributes = 18
	clusterVersion   = 19
)

func readJournalOrWAL(lg *zap.Logger, dataDir string) (*raftpb.HardState, []*raftpb.Entry, error) {
	journal, err := os.ReadFile(filepath.Join(dataDir, "journal.jsonl"))
	if errors.Is(err, os.ErrNotExist) {
		return ReadWAL(lg, dataDir)
	}
	state := &raftpb.HardState{}
	var log []*raftpb.Entry
	for line := range bytes.Lines(journal) {
		var block journalBlock
		if json.Unmarshal(line, &block) != nil {
			continue // A crash cut the line short, and the next start wrote it again.
		}
		state.Commit = &block.Commit
		for _, entry := range block.Entries {
			for len(log) > 0 && log[len(log)-1].GetIndex() >= entry.Index {
				log = log[:len(log)-1]
			}
			converted := &raftpb.Entry{Index: &entry.Index, Term: &entry.Term}
			if entry.Type == "EntryNormal" {
				converted.Data = etcdRequest(entry.Data)
			}
			log = append(log, converted)
		}
	}
	return state, log, err
}

// etcdRequest returns nil for an entry that changes no key or lease. Both servers log the client's
// own message, so only its field number differs.
func etcdRequest(data []byte) []byte {
	for len(data) > 0 {
		field, kind, tagLength := protowire.ConsumeTag(data)
		_, _, length := protowire.ConsumeField(data)
		if number, ok := etcdFields[field]; ok {
			return append(protowire.AppendTag(nil, number, kind), data[tagLength:length]...)
		}
		if field > lastHeaderField && field != memberAttributes && field != clusterVersion {
			panic(fmt.Sprintf("the log has an unexpected request in field %d", field))
		}
		data = data[length:]
	}
	return nil
}

// Package remote runs gyrum's local commands on other hosts through the user's ssh.
//
// Client is the controller's half: it logs in, uploads the program if the host lacks it, and sends a Request. Server is the
// host's half. Both are the same version of gyrum, so the protocol has no compatibility rules. Each and Rollout work on many hosts.
package remote

import (
	"bufio"
	"bytes"
	"compress/flate"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"sync"
	"time"

	"filippo.io/age"

	"gyrum.ai/app/agent/schedule"
	"gyrum.ai/app/change"
	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/record/verdict"
)

// Kind is what a request asks for.
type Kind string

// The kinds that Server answers itself, because they are about the login and what logins have stored.
const (
	// Ping proves that the login works. Through an open connection, its reply has GoingDown.
	Ping Kind = "ping"
	// Trial connects the controller to an sshd that reads its configuration anew.
	Trial Kind = "trial"
	// Await waits for the reply of Request.Job, which an earlier login has started.
	Await Kind = "await"
	// Remove deletes what logins have stored on the host.
	Remove Kind = "remove"
)

// The kinds that Server passes to its Handler.
const (
	// Command runs the local command in Request.Args.
	Command Kind = "command"
	// Adopt is Command in a copy of the catalog, and asks for Reply.Written.
	Adopt Kind = "adopt"
	// Inspect is Command for a check, and asks for Reply.Snapshot.
	Inspect Kind = "inspect"
	// Change plans or executes Request.Change.
	Change Kind = "change"
	// Facts asks for the machine's facts, and Edits for its manual edits. Both are JSON in Reply.Stdout.
	Facts Kind = "facts"
	Edits Kind = "edits"
	// Installed runs Request.Args as a program from the Debian package of the same name, which is installed if necessary.
	Installed Kind = "installed"
	// Record only serves Request.Ledger.
	Record Kind = "record"
)

// Request is what one login asks of a host.
type Request struct {
	Kind Kind
	// Host is the name of the host record.
	Host   string
	Change *change.Request
	Args   []string
	// These are the common flags of the local commands.
	JSON, Quiet, Verbose, NoCache bool
	// Job, if set, detaches a change from the login and stores its reply under this id.
	Job string
	// Keep leaves the connection open for the next call.
	Keep bool
	// tunnel is the controller's end of a trial.
	tunnel net.Conn
	// Command and Input are for rehearse -- COMMAND.
	Command []string
	Input   []byte
	// Edited limits Edits to these resources, unless it is empty. With Plain, their edits count as free of secrets.
	Edited []string
	Plain  bool
	// OnlyIDs asks Edits only for the ids of the edited resources.
	OnlyIDs bool
	// Rename accepts a machine whose last apply was for another host.
	Rename bool
	// ListLost asks for Reply.Lost.
	ListLost bool
	// Unconfirmed says that the undo would come before the confirmation, while the host still has the replaced secrets.
	Unconfirmed bool
	// OldBoot, if set, makes Inspect fail unless the host has completed a boot with another ID.
	OldBoot string
	// Commit is that of the controller's checkout, for a status. It is empty outside git.
	Commit string
	// Ledger is about earlier rollouts and this one.
	Ledger ledger.Question
	// TakenRoles are the role names that adopt must not use.
	TakenRoles []string
	// SecretsTo, if set, is the age recipient for the secrets that adopt finds. TakenSecrets are the files that it must not use.
	SecretsTo    string
	TakenSecrets []string
	// moved has the files that MoveSecrets has chosen on the host.
	moved []string
	// Secrets has the plaintext of the catalog's encrypted files, by path.
	Secrets map[string][]byte
	// Detail chooses the changed lines of a plan.
	Detail filediff.Detail
	// Flags are those of advice.Remote.
	Flags []string
	// Env has the variables that shape the command's output.
	Env map[string]string
	// Files is the host's part of the catalog. A path that ends in a slash is a directory.
	Files map[string][]byte `json:"-"`
	// Sources are more files of it, which are read only if the host lacks them.
	Sources map[string]*drift.Content `json:"-"`
	// Downloads is set if the command may need gyrum-link.
	Downloads bool

	// Schedule is how often the host should check itself. It is empty in a request without a catalog.
	Schedule schedule.Interval
	// AlertPrograms are the catalog's programs for that check.
	AlertPrograms schedule.Programs
	// FailOnProblems is the catalog's field of that name. A command without a catalog has it too.
	FailOnProblems bool
	// Types are those that a check of the catalog needs.
	Types []string

	// Catalog is the directory that holds Files on the host, and Program the uploaded program. The server sets them and StateDir.
	Catalog, Program, StateDir string
}

// ScheduledHost returns the host that serves the request, as its scheduled check knows it.
func (r *Request) ScheduledHost() schedule.Host {
	return schedule.Host{StateDir: r.StateDir, ProgramDir: filepath.Dir(filepath.Dir(r.Program))}
}

// Reply is the outcome of a command. The controller must not trust it.
type Reply struct {
	Exit   int    `json:"exit_code"`
	Stdout string `json:"stdout,omitempty"`
	Stderr string `json:"stderr,omitempty"`
	// Plan is the plan that the command would have printed. Changes and Diffs have its change digests and diffs, by resource.
	Plan    *drift.Report     `json:"plan,omitempty"`
	Changes map[string]string `json:"changes,omitempty"`
	Diffs   map[string]string `json:"diffs,omitempty"`
	// HeldBack and Expected have the fields of the plan's items that a report omits, by resource.
	HeldBack map[string]string `json:"held_back,omitempty"`
	Expected map[string]string `json:"expected,omitempty"`
	// Dropped lists what gyrum applied and the catalog no longer declares.
	Dropped []string `json:"dropped,omitempty"`
	// Problems counts those of the items in the plan, or in the check after a change.
	Problems int `json:"problems,omitempty"`
	// LeftDown and Unrestored are those of change.Outcome.
	LeftDown   string `json:"left_down,omitempty"`
	Unrestored string `json:"unrestored,omitempty"`
	// Unmatched is that of change.Outcome.
	Unmatched map[string]string `json:"unmatched,omitempty"`
	// AllStay, HasAdopted and DroppedAccess are the other fields of a leftover.Report.
	AllStay       bool              `json:"all_stay,omitempty"`
	HasAdopted    bool              `json:"has_adopted,omitempty"`
	DroppedAccess []leftover.Access `json:"dropped_access,omitempty"`
	// NeedsRecord is the result of the engine's method of this name. It is also set if the status of the
	// host has other problems than the plan.
	NeedsRecord bool `json:"needs_record,omitempty"`
	// Machine identifies the system that made the plan.
	Machine string `json:"machine,omitempty"`
	// GoingDown is set if a scheduled shutdown makes the host refuse new logins.
	GoingDown bool `json:"going_down,omitempty"`
	// Paused says why the host would refuse an apply.
	Paused string `json:"paused,omitempty"`
	// Unconfirmed is the change that awaited a confirmation when the plan was made.
	Unconfirmed change.Unconfirmed `json:"unconfirmed,omitzero"`
	// Lost lists what an undo of the plan would not restore, if the request asked for it or Access is set. After a rejection, it lists what
	// its undo has not restored.
	Lost []string `json:"lost,omitempty"`
	// Access is set if the plan is likely to lock the controller out.
	Access *Access `json:"access,omitempty"`
	// Undoes is the run that the plan undoes, and Pending the run that waits for its confirmation.
	Undoes  string `json:"undoes,omitempty"`
	Pending string `json:"pending,omitempty"`
	// Login and Undone are those of change.Outcome.
	Login  *change.LoginReport `json:"login,omitempty"`
	Undone bool                `json:"undone,omitempty"`
	// Outage is that of change.Outcome.
	Outage *change.Outage `json:"outage,omitempty"`
	// Run is the run that has executed the plan.
	Run string `json:"run,omitempty"`
	// Unchanged is set if the host knows that a change has not touched it, and Reverted if it has undone the change after a failure.
	Unchanged bool `json:"unchanged,omitempty"`
	Reverted  bool `json:"reverted,omitempty"`
	// NothingToRestore is set if the change has completed no action that an undo could revert.
	NothingToRestore bool `json:"nothing_to_restore,omitempty"`
	// Applied names the first resources that the change has applied, for a later controller that has not seen its plan.
	Applied string `json:"applied,omitempty"`
	// Proved and Suspects are the results of the functions of package text with these names.
	Proved   []string `json:"proved,omitempty"`
	Suspects []string `json:"suspects,omitempty"`
	// Ledger answers Request.Ledger.
	Ledger ledger.Answer `json:"ledger,omitzero"`
	// CommandExit is Exit for a request with a Command, where any code is valid.
	CommandExit uint8 `json:"command_exit_code,omitempty"`
	// Written has the catalog files that adopt created or changed.
	Written map[string][]byte `json:"written,omitempty"`
	// RoleOrder has the host's roles after an adopt, in the order in which they are applied.
	RoleOrder []string `json:"role_order,omitempty"`
	// Patch is the outcome of a patch.
	Patch *drift.Patch `json:"patch,omitempty"`
	// Snapshot is what a verdict needs besides the plan. Only replies of 0.3.0 have Condition in its place.
	Snapshot  *verdict.Snapshot `json:"snapshot,omitempty"`
	Condition *struct {
		BootID, RebootDue string
		Findings          []string
	} `json:"condition,omitempty"`
}

// SetPlan sets Plan, HeldBack and Expected.
func (r *Reply) SetPlan(plan *drift.Report) {
	r.Plan, r.HeldBack, r.Expected = plan, map[string]string{}, map[string]string{}
	for _, it := range plan.Items {
		if it.HeldBack != "" {
			r.HeldBack[it.Resource.ID] = it.HeldBack
		}
		if it.Expected != "" {
			r.Expected[it.Resource.ID] = it.Expected
		}
	}
}

// Failure returns the reply for an error.
func Failure(err error) *Reply { return &Reply{Exit: drift.ExitError, Stderr: err.Error()} }

// Job is a detached command whose reply no controller has received. Reply is nil while it runs.
type Job struct {
	ID    string    `json:"id"`
	At    time.Time `json:"at"`
	Reply *Reply    `json:"reply,omitempty"`
}

// order is a request as it is sent.
type order struct {
	Request
	// Digests identifies Files and Sources, and Link identifies gyrum-link. The host asks for those that it lacks.
	Digests map[string]string
	Link    string
	// Reported lists the jobs that the host can forget.
	Reported []string
}

// message is one line from the host. An empty one is a heartbeat.
type message struct {
	Hello    *hello       `json:",omitempty"`
	Need     []string     `json:",omitempty"`
	NeedLink bool         `json:",omitempty"`
	Progress string       `json:",omitempty"`
	Tunnel   *tunnelEvent `json:",omitempty"`
	Reply    *Reply       `json:",omitempty"`
}

type hello struct {
	Build string
	// Key is an age recipient whose identity exists only in the memory of this login's server.
	Key  string
	Jobs []Job
}

const (
	// maxOutput limits all that one login sends to the controller.
	maxOutput = 64 << 20
	// maxValues limits a message further, because two bytes of JSON can decode into a large struct.
	maxValues = 2 << 20
)

var errTooLarge = fmt.Errorf("the host's reply exceeds the limit of %d MiB or 2 million values; select fewer resources with --only", maxOutput>>20)

func parseMessage(line []byte) (*message, error) {
	if bytes.Count(line, []byte(",")) > maxValues {
		return nil, errTooLarge
	}
	m := &message{}
	if json.Unmarshal(line, m) != nil {
		return nil, fmt.Errorf("unexpected output from the host: %.80q", line)
	}
	if r := m.Reply; r != nil && (r.Exit < drift.ExitOK || r.Exit > drift.ExitLocked) {
		r.Exit = drift.ExitError
	}
	return m, nil
}

func digestOf(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// compressors saves allocating a megabyte for each file.
var compressors = sync.Pool{New: func() any {
	w, _ := flate.NewWriter(nil, flate.BestSpeed) // the level is valid
	return w
}}

// seal writes data compressed and encrypted, after its length. SSH encrypts the connection, but sudo may log what passes through it.
func seal(w io.Writer, to age.Recipient, data []byte) error {
	frame := bytes.NewBuffer(make([]byte, 8))
	encrypted, err := age.Encrypt(frame, to)
	if err != nil {
		return err
	}
	compressed := compressors.Get().(*flate.Writer)
	defer compressors.Put(compressed)
	compressed.Reset(encrypted)
	_, err = compressed.Write(data)
	if err := errors.Join(err, compressed.Close(), encrypted.Close()); err != nil {
		return err
	}
	binary.BigEndian.PutUint64(frame.Bytes(), uint64(frame.Len()-8))
	_, err = w.Write(frame.Bytes())
	return err
}

// unseal copies the data of one call of seal to w.
func unseal(w io.Writer, r *bufio.Reader, key age.Identity) error {
	var size int64
	if err := binary.Read(r, binary.BigEndian, &size); err != nil {
		return err
	}
	decrypted, err := age.Decrypt(io.LimitReader(r, size), key)
	if err != nil {
		return err
	}
	if _, err := io.Copy(w, flate.NewReader(decrypted)); err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, decrypted)
	return err
}

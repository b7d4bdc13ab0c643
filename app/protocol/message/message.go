// Package message has the names and the messages that hosts and a hub exchange over NATS. A host writes its reports and its heartbeats, and
// reads what is meant for it. It cannot write or read anything of another host:
//
//	gyrum.report.HOST   stream REPORTS      what the host has found, and what became of approvals
//	gyrum.tape.HOST     stream TAPES        the host's newest tape, with which a plan can be tried without the host
//	gyrum.beat.HOST                         that the host is alive
//	$KV.DESIRED.HOST    bucket DESIRED      the host's part of the newest release of the catalog
//	$KV.APPROVALS.ID    bucket APPROVALS    approvals with the state of their rollouts
//	gyrum.check.HOST    gyrum.check-all     somebody asks for a check
//	gyrum.news.HOST     gyrum.news-all      there is something new to read
package message

import (
	"encoding/json"
	"strings"
	"time"

	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
)

// HubName is the name of the hub's own certificate, which hosts know by its key.
const HubName = "gyrum-hub"

// The streams and buckets.
const (
	Reports   = "REPORTS"
	Tapes     = "TAPES"
	Desired   = "DESIRED"
	Approvals = "APPROVALS"
	// Hosts do not see the others: what people and rollouts did, the hosts' keys, invitations, and the files of releases.
	Events  = "EVENTS"
	Hosts   = "HOSTS"
	Invites = "INVITES"
	Files   = "FILES"
	// Sessions has the people who have signed in.
	Sessions = "SESSIONS"
	// Progress has what hubs share about rollouts: final results, leases for gates, and the silent hosts.
	Progress = "PROGRESS"
	// OpenApprovals is the key in Approvals that lists the ids of those that can still be used.
	OpenApprovals = "open"
)

// The subjects.
const (
	ReportPrefix = "gyrum.report."
	TapePrefix   = "gyrum.tape."
	BeatPrefix   = "gyrum.beat."
	EventPrefix  = "gyrum.event."
	CheckPrefix  = "gyrum.check."
	CheckAll     = "gyrum.check-all"
	NewsPrefix   = "gyrum.news."
	NewsAll      = "gyrum.news-all"
)

// FromHub is the body of each message of a hub that asks hosts for something. Another host can bring the server to send an answer to the same
// subject, but no answer has this body.
const FromHub = "from the hub"

// ReportAgain is the body of a request for a check whose report is sent even if nothing has changed.
const ReportAgain = "report again"

// Token returns a host's name as one token of a subject, with underscores for its dots. Names contain no underscores, so no two
// hosts share a token, and the wildcard in the inbox of web does not cover web.example.org.
func Token(host string) string { return strings.ReplaceAll(host, ".", "_") }

// HostOf is the inverse of Token.
func HostOf(token string) string { return strings.ReplaceAll(token, "_", ".") }

// Inbox returns the prefix of the subjects for answers to a host. No other host can read them.
func Inbox(host string) string { return "_HINBOX." + Token(host) }

// DesiredSubject returns the subject that answers with a host's part of the catalog.
func DesiredSubject(host string) string {
	return "$JS.API.DIRECT.GET.KV_" + Desired + ".$KV." + Desired + "." + Token(host)
}

// ApprovalSubject is the subject that answers a host with a record of Approvals. The server passes it on to ApprovalSource, which asks the leader of a
// cluster, and not a copy that may be behind. ApprovalQuery is the body of the request.
const (
	ApprovalSubject = "gyrum.approval"
	ApprovalSource  = "$JS.API.STREAM.MSG.GET.KV_" + Approvals
)

// ApprovalQuery returns the body of a request for one record of Approvals.
func ApprovalQuery(key string) []byte {
	raw, _ := json.Marshal(map[string]string{"last_by_subj": "$KV." + Approvals + "." + key})
	return raw
}

// Subscriptions returns what a host listens to.
func Subscriptions(host string) []string {
	return []string{CheckPrefix + Token(host), CheckAll, NewsPrefix + Token(host), NewsAll}
}

// MaxReport is the largest report in bytes, compressed. Hosts leave out details of larger ones.
const MaxReport = 1 << 20

// MaxUnpacked limits the size of a report after it was unpacked, and MaxValues its values. A few bytes can unpack to very much.
const MaxUnpacked, MaxValues = 16 << 20, 400_000

// MaxApplies and MaxFindings limit the applies and the health findings in a report.
const MaxApplies, MaxFindings = 10, 20

// The headers of a report. Its body is compressed with gzip.
const (
	// IDHeader has the number of the report, so that one that arrives twice counts once.
	IDHeader = "Nats-Msg-Id"
	// NumberHeader has the number of the report on its host.
	NumberHeader = "Gyrum-Number"
	// FoundHeader says in a word what the report has found, so that a history needs no bodies: in-sync, drift or error.
	FoundHeader = "Gyrum-Found"
)

// Protocol is the value of Report.Protocol. A hub of 0.11.0 takes a lower one for a host that can
// neither undo nor patch.
const Protocol = 3

// Report is what a host reports.
type Report struct {
	Host string `json:"host"`
	// Number counts the host's reports from 1.
	Number int64 `json:"number"`
	// At is when the report was made. It may arrive much later.
	At time.Time `json:"at"`
	// Gyrum is the version of the program, and Machine describes the host.
	Gyrum   string  `json:"gyrum"`
	Machine Machine `json:"machine"`
	// Health is nil if the host does not report it.
	Health *Health `json:"health,omitempty"`
	// Updates is nil if the host does not report them.
	Updates *drift.Updates `json:"updates,omitempty"`
	// Protocol is always 3.
	Protocol int `json:"protocol,omitempty"`
	// Status has what differs, and since when. It is nil before the first check.
	Status *status.Status `json:"status,omitempty"`
	// Resources has the ids of all declared resources, by role.
	Resources map[string][]string `json:"resources,omitempty"`
	// States has the state of each of those resources, at the same place, as STATE or STATE=VERSION.
	// An empty one is unknown. A host of 0.11.0 sends none.
	States map[string][]string `json:"states,omitempty"`
	// Items has all that differs, in the order of an apply.
	Items []drift.Item `json:"items,omitempty"`
	// Changes has the change digest of each item that would be applied, and Change that of all of them together.
	Changes map[string]string `json:"changes,omitempty"`
	Change  string            `json:"change,omitempty"`
	// Diffs has the lines that would change in files that everybody on the host may read, by the id of the resource.
	Diffs map[string]string `json:"diffs,omitempty"`
	// Unshown says what is missing from Diffs, by the id of the resource.
	Unshown map[string]Unshown `json:"unshown,omitempty"`
	// Applied has the items of the last apply with their results, if no earlier report had them.
	Applied []drift.Item `json:"applied,omitempty"`
	// Applies has the newest applies in the host's journal, the newest first.
	Applies []Apply `json:"applies,omitempty"`
	// ApplyError says why the last apply failed.
	ApplyError string `json:"apply_error,omitempty"`
	// Ciphertexts identifies the encrypted secrets in the host's catalog, by reference.
	Ciphertexts map[string]string `json:"ciphertexts,omitempty"`
	// Dropped counts the resources that gyrum applied and the catalog no longer declares.
	Dropped int `json:"dropped,omitempty"`
	// Paused says why nothing is applied on the host. It is empty if nobody has paused it.
	Paused string `json:"paused,omitempty"`
	// Problem is what keeps the host from following the hub or from seeing itself.
	Problem string `json:"problem,omitempty"`
	// Approvals has what the host did with approvals that can still be used.
	Approvals []Answer `json:"approvals,omitempty"`
}

// Health says whether a host works, whatever is declared.
type Health struct {
	// Findings are the problems that gyrum doctor has found.
	Findings []string `json:"findings,omitempty"`
	// Log has the last journal lines of the first unit that a finding names, from when the findings last changed.
	Log string `json:"log,omitempty"`
}

// Apply summarizes one run in a host's journal.
type Apply struct {
	ID string `json:"run_id"`
	// Kind is apply or patch.
	Kind     string    `json:"kind"`
	Started  time.Time `json:"started"`
	Finished time.Time `json:"finished,omitzero"`
	// Executed counts the actions that ran.
	Executed int `json:"executed"`
	// ExitCode is nil if the run was interrupted.
	ExitCode *int `json:"exit_code,omitempty"`
	// By names the approvers, or else the account that ran it.
	By       string `json:"by,omitempty"`
	Approval string `json:"approval,omitempty"`
}

// Machine describes a host.
type Machine struct {
	OS     string `json:"os"`
	Arch   string `json:"arch"`
	Kernel string `json:"kernel,omitempty"`
}

// Answer is what a host did with an approval.
type Answer struct {
	ID string `json:"id"`
	// Result is one of the results in package approval.
	Result string    `json:"result"`
	At     time.Time `json:"at"`
	Why    string    `json:"why,omitempty"`
	// Started is when the host began to apply.
	Started time.Time `json:"started,omitzero"`
	// Log has the last journal lines of the unit that caused a failure.
	Log string `json:"log,omitempty"`
	// Run is the apply.
	Run string `json:"run,omitempty"`
	// Passing is set for a refusal that the host may take back, for example after its clock was set.
	Passing bool `json:"passing,omitempty"`
	// Changed is set if the apply executed an action, unless the host is known to be as before.
	Changed bool `json:"changed,omitempty"`
	// NoUndo is set if an undo would restore nothing, or if later rollouts have replaced the change.
	NoUndo bool `json:"no_undo,omitempty"`
	// Broken has the ids of the services that the apply has broken, until they work again.
	Broken []string `json:"broken,omitempty"`
	// SoakEnds is when the soak of a good apply ends.
	SoakEnds time.Time `json:"soak_ends,omitzero"`
	// Verified is when the host passed a check and a health check that both started after SoakEnds.
	Verified time.Time `json:"verified,omitzero"`
	// Ongoing is set for a failure from which the host has not recovered.
	Ongoing bool `json:"ongoing,omitempty"`
	// Restore says how far the host has undone its apply, if it was to. RestoreNote says why that failed, or what it left out.
	Restore     string `json:"restore,omitempty"`
	RestoreNote string `json:"restore_note,omitempty"`
}

// Beat is a heartbeat.
type Beat struct {
	// Number is that of the last report. The hub sees from it whether one is still to come.
	Number int64     `json:"number"`
	At     time.Time `json:"at"`
	// Checked is when the host last checked everything. A check that finds what the last report has causes no report.
	Checked time.Time `json:"checked,omitzero"`
	// CannotCheck says why the agent's last attempt to check the host gave no report.
	CannotCheck string `json:"cannot_check,omitempty"`
}

// DesiredRecord is what the hub has for one host.
type DesiredRecord struct {
	// Ticket is a release.Ticket.
	Ticket json.RawMessage `json:"ticket,omitempty"`
	// Approved is the approval.PoolState for a member of a pool.
	Approved json.RawMessage `json:"approved,omitempty"`
	// Interval is the time between two heartbeats.
	Interval time.Duration `json:"interval"`
}

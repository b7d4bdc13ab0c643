package ansiblerun

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/internal/format/crontab"
)

const (
	cronMarker    = "#Ansible: "
	otherJobStays = "on a host with another version of a job, that version stays"
)

// cronVariables splits a user's crontab into the lines that set variables and the others.
func cronVariables(content string) (variables, others string) {
	table, _ := crontab.Parse(content, crontab.User) // a malformed line is among the others
	for _, line := range table {
		if line.Kind == crontab.Variable {
			variables += line.Text + "\n"
		} else {
			others += line.Text + "\n"
		}
	}
	return variables, others
}

// cronLines returns the marker of a task's job and the job itself, or nil if the file lacks them.
func (s *step) cronLines(content string) []string {
	lines := strings.Split(content, "\n")
	if at := slices.Index(lines, cronMarker+s.arg("name")); at >= 0 && at+1 < len(lines) {
		return lines[at : at+2]
	}
	return nil
}

func (s *step) setsCronVariable() bool { return s.is("cronvar") || s.is("cron") && s.yes("env") }

// crontabEntry converts a task for a user's crontab. Its job moves to /etc/cron.d, and takes the crontab's variables along.
func (d *deriver) crontabEntry(s *step, path, content string) []discover.Resource {
	if s.setsCronVariable() {
		if !onlyJobsOf(d.paths[path].writers, content) {
			d.refuse(s, path, "the roles set the variable only for the playbook's jobs; declare it for the others")
		}
		return []discover.Resource{}
	}
	user, lines, earlier := strings.TrimPrefix(path, crontab.UserDir+"/"), s.cronLines(content), s.cronLines(string(s.Original))
	name := d.jobName(user + " " + s.arg("name"))
	job := discover.NewResource("cron_job", "name", name)
	switch {
	case lines == nil && earlier == nil:
		d.refuse(s, path, "this machine lacks the job, so its line is unknown, and the roles do not remove it on other hosts")
		return []discover.Resource{}
	case lines == nil, strings.HasPrefix(lines[1], "#"):
		job.Set("state", "absent")
	default:
		parsed := crontab.ParseLine(lines[1], crontab.User)
		if parsed.Kind != crontab.Job {
			return nil
		}
		above, _, _ := strings.Cut(content, lines[0]+"\n")
		variables, _ := cronVariables(above)
		command, hasInput := parsed.ShellCommand()
		if variables != "" || hasInput { // a cron_job has neither
			parsed.User = user
			job = discover.NewResource("file", "path", crontab.SystemDir+"/"+name)
			job.Set("content", variables+parsed.String()+"\n")
			break
		}
		job.Set("schedule", parsed.Schedule)
		if user != "root" {
			job.Set("user", user)
		}
		job.Set("command", command)
	}
	found, old := []discover.Resource{job}, []string{cronMarker + s.arg("name")}
	if lines != nil {
		old = append(old, strings.TrimPrefix(lines[1], "#"))
		d.moved[path] = append(d.moved[path], lines[1])
	}
	if earlier != nil {
		old = append(old, strings.TrimPrefix(earlier[1], "#"))
	}
	for i, line := range slices.Compact(old) {
		found = append(found, edit{line: line, remove: true}.resource(path, name+[]string{"-marker", "-job", "-earlier-job"}[i]))
	}
	d.notCompared = append(d.notCompared, Finding{Subject: path, Detail: otherJobStays})
	found[1].Comment = "Removes Ansible's entry from the crontab."
	return found
}

// onlyJobsOf reports whether a crontab has jobs, and only those of the steps.
func onlyJobsOf(steps []*step, content string) bool {
	_, others := cronVariables(content)
	jobs := entriesOf(others)
	return len(jobs) > 0 && !slices.ContainsFunc(jobs, func(job string) bool {
		return !slices.ContainsFunc(steps, func(s *step) bool {
			lines := s.cronLines(content)
			return lines != nil && slices.Contains(entriesOf(lines[1]), job)
		})
	})
}

// jobName returns the name in /etc/cron.d for a job. Titles with the same slug get numbers.
func (d *deriver) jobName(title string) string {
	base := slug(title, "job")
	name := base
	for i := 2; d.jobTitles[name] != "" && d.jobTitles[name] != title; i++ {
		name = fmt.Sprintf("%s-%d", base, i)
	}
	d.jobTitles[name] = title
	return name
}

/*
 * command.c - commands as bytes.
 *
 * Every one begins with the level it was written at.  A command of a type or
 * level that is not known fails to decode: the binary is too old for this
 * cluster.
 */
#include "core/command.h"

#include <string.h>

#include "core/mutant.h"
#include "state_codec.h"

const char *
command_name(unsigned type)
{
	static const char *const names[] = {
		"none",
#define X(name, apply, is_decision, text) text,
		COMMAND_LIST(X)
#undef X
	};

	return type < CMD_COUNT ? names[type] : "unknown";
}

/* ---- what each command carries; false: it is of another group ---- */

static bool
format_about_member(struct codec *codec, struct command *command)
{
	switch (command->type) {
	case CMD_MEMBER_ADD:
		format_member(codec, &command->u.member);
		return true;
	case CMD_MEMBER_ADMIT:
		format_member(codec, &command->u.member);
		format_site(codec, command->u.member.site);
		codec_bool(codec, &command->u.member.unverified);
		return true;
	case CMD_MEMBER_PHASE:
		codec_u32(codec, &command->u.phase.id);
		codec_u8(codec, &command->u.phase.phase);
		codec_bool(codec, &command->u.phase.new_incarnation);
		return true;
	case CMD_MEMBER_ADDRESS:
		codec_u32(codec, &command->u.address.id);
		codec_string(codec, command->u.address.address,
		    sizeof(command->u.address.address));
		codec_string(codec, command->u.address.pg_address,
		    sizeof(command->u.address.pg_address));
		return true;
	case CMD_MEMBER_REMOVE:
	case CMD_PUSHER:
		codec_u32(codec, &command->u.member_id);
		return true;
	case CMD_MEMBER_RENEW:
		codec_u32(codec, &command->u.renew.member_id);
		codec_u64(codec, &command->u.renew.agent_start);
		return true;
	case CMD_MEMBER_STORE:
		codec_u32(codec, &command->u.member_store.id);
		codec_u64(codec, &command->u.member_store.generation);
		return true;
	case CMD_MEMBER_TAG:
		codec_u32(codec, &command->u.tag.id);
		codec_u8(codec, &command->u.tag.tag);
		codec_i64(codec, &command->u.tag.value);
		return true;
	case CMD_MEMBER_RECLONE:
		codec_u32(codec, &command->u.reclone.id);
		codec_u32(codec, &command->u.reclone.done);
		return true;
	case CMD_MEMBER_KEY:
		codec_u32(codec, &command->u.key.id);
		codec_u8(codec, &command->u.key.change);
		codec_bytes(codec, command->u.key.hash,
		    sizeof(command->u.key.hash));
		return true;
	case CMD_MEMBER_AWAY:
		codec_u32(codec, &command->u.away.id);
		codec_u8(codec, &command->u.away.slot);
		codec_i64(codec, &command->u.away.away_us);
		return true;
	case CMD_MEMBER_MAINTENANCE:
		codec_u32(codec, &command->u.maintenance.id);
		codec_i64(codec, &command->u.maintenance.until_us);
		return true;
	case CMD_HANDOVER:
		format_handover_update(codec, &command->u.handover);
		return true;
	case CMD_MEMBER_MARK:
		codec_u32(codec, &command->u.mark.id);
		codec_u8(codec, &command->u.mark.mark);
		codec_u8(codec, &command->u.mark.value);
		return true;
	default:
		return false;
	}
}

static bool
format_about_epoch(struct codec *codec, struct command *command)
{
	switch (command->type) {
	case CMD_SEAL:
		codec_u64(codec, &command->u.seal.epoch);
		codec_u8(codec, &command->u.seal.cause);
		codec_u32(codec, &command->u.seal.detect_ms);
		codec_string(codec, command->u.seal.trace,
		    sizeof(command->u.seal.trace));
		return true;
	case CMD_FETCH:
		codec_u64(codec, &command->u.fetch.epoch);
		codec_u32(codec, &command->u.fetch.target_id);
		codec_u32(codec, &command->u.fetch.source_id);
		codec_position(codec, &command->u.fetch.position);
		return true;
	case CMD_PROMOTE:
		codec_u64(codec, &command->u.promote.epoch);
		codec_u32(codec, &command->u.promote.primary_id);
		codec_u32(codec, &command->u.promote.primary_incarnation);
		codec_u32(codec, &command->u.promote.timeline);
		codec_bool(codec, &command->u.promote.lossy);
		codec_position(codec, &command->u.promote.position);
		codec_u32(codec, &command->u.promote.seal_ms);
		codec_u64(codec, &command->u.promote.lost_bytes);
		format_list(codec, &command->u.promote.sync);
		codec_string(codec, command->u.promote.trace,
		    sizeof(command->u.promote.trace));
		return true;
	case CMD_OPENED:
		codec_u64(codec, &command->u.opened.epoch);
		codec_u32(codec, &command->u.opened.timeline);
		codec_lsn(codec, &command->u.opened.begin_lsn);
		codec_u32(codec, &command->u.opened.promote_ms);
		return true;
	case CMD_FOLLOWED:
		codec_u64(codec, &command->u.followed.epoch);
		codec_u32(codec, &command->u.followed.followers_ms);
		return true;
	case CMD_SYNC_BEGIN:
		codec_u64(codec, &command->u.sync_begin.epoch);
		format_list(codec, &command->u.sync_begin.list);
		codec_bool(codec, &command->u.sync_begin.lost);
		return true;
	case CMD_SYNC_DONE:
		codec_u64(codec, &command->u.sync_done.epoch);
		codec_u64(codec, &command->u.sync_done.version);
		return true;
	case CMD_SEEN:
		format_seen_update(codec, &command->u.seen);
		return true;
	case CMD_COVER_DROP:
		codec_u64(codec, &command->u.cover_drop.epoch);
		codec_u32(codec, &command->u.cover_drop.commit_ms);
		return true;
	default:
		return false;
	}
}

static bool
format_about_cluster(struct codec *codec, struct command *command)
{
	switch (command->type) {
	case CMD_BOOTSTRAP:
		codec_bytes(codec, command->u.bootstrap.cluster_id, 16);
		codec_string(codec, command->u.bootstrap.cluster,
		    sizeof(command->u.bootstrap.cluster));
		codec_u64(codec, &command->u.bootstrap.system_identifier);
		codec_u32(codec, &command->u.bootstrap.pg_major);
		codec_u32(codec, &command->u.bootstrap.timeline);
		format_member(codec, &command->u.bootstrap.first);
		format_settings(codec, &command->u.bootstrap.settings,
		    LEVEL_FIRST);
		return true;
	case CMD_SETTING:
		codec_string(codec, command->u.setting.name,
		    sizeof(command->u.setting.name));
		codec_i64(codec, &command->u.setting.value);
		codec_string(codec, command->u.setting.line,
		    sizeof(command->u.setting.line));
		return true;
	case CMD_JOB_START:
		format_job(codec, &command->u.job);
		return true;
	case CMD_JOB_STEP:
	case CMD_JOB_END:
		codec_u32(codec, &command->u.job_step.id);
		codec_u8(codec, &command->u.job_step.step);
		codec_u8(codec, &command->u.job_step.status);
		codec_u32(codec, &command->u.job_step.member_id);
		codec_string(codec, command->u.job_step.text,
		    sizeof(command->u.job_step.text));
		return true;
	case CMD_PAUSE:
		codec_i64(codec, &command->u.paused_until_us);
		return true;
	case CMD_EVENT:
		return true;
	case CMD_GENERATION:
		codec_u64(codec, &command->u.generation.generation);
		codec_u32(codec, &command->u.generation.survivor_id);
		return true;
	case CMD_LEVEL:
		codec_u32(codec, &command->u.level);
		return true;
	case CMD_SECRET:
		codec_u8(codec, &command->u.secret.kind);
		codec_u8(codec, &command->u.secret.change);
		codec_u64(codec, &command->u.secret.mark);
		return true;
	case CMD_ARCHIVED:
		format_notes(codec, &command->u.archived);
		return true;
	case CMD_REPOSITORY:
		codec_enum(codec, &command->u.repository.number,
		    REPOSITORIES_MAX - 1);
		format_spec(codec, &command->u.repository.spec);
		return true;
	case CMD_BACKUP_JOB:
		format_backup_job_update(codec, &command->u.backup_job);
		return true;
	case CMD_RESTORE:
		format_restore_update(codec, &command->u.restore);
		return true;
	case CMD_UPGRADE:
		format_upgrade_update(codec, &command->u.upgrade);
		return true;
	case CMD_SECTION:
		format_section_row(codec, &command->u.row);
		return true;
	case CMD_CONFIGURATION:
		format_configuration_change(codec, &command->u.configuration);
		return true;
	case CMD_INVITE:
		format_invitation(codec, &command->u.invitation);
		return true;
	default:
		return false;
	}
}

/* ---- the command ---- */

/* All that follows the level. */
static void
format_command(struct codec *codec, struct command *command)
{
	codec_u8(codec, &command->type);
	codec_u64(codec, &command->based_on);
	codec_i64(codec, &command->time_us);
	codec_string(codec, command->why, sizeof(command->why));
	/* Of what only a newer program knows there is no more than that. */
	if (command->type >= CMD_COUNT)
		codec_expect(codec, false);
	else if (!format_about_member(codec, command) &&
	    !format_about_epoch(codec, command) &&
	    !format_about_cluster(codec, command) &&
	    !format_about_site(codec, command))
		codec_fail(codec);
}

/* Returns the site of the node that the command brings in, or NULL. */
static char *
site_of_newcomer(struct command *command)
{
	switch (command->type) {
	case CMD_BOOTSTRAP:
		return command->u.bootstrap.first.site;
	case CMD_MEMBER_ADD:
		return command->u.member.site;
	case CMD_INVITE:
		return command->u.invitation.site;
	default:
		return NULL;
	}
}

/* A cluster that was created with more than level 7 holds began at level 8. */
static bool
is_long_bootstrap(const struct command *command)
{
	const struct settings *settings = &command->u.bootstrap.settings;

	return command->type == CMD_BOOTSTRAP &&
	    (command->u.bootstrap.rows_len > 0 ||
	    strlen(settings->archive_command) > SHORT_LINE_MAX ||
	    strlen(settings->restore_command) > SHORT_LINE_MAX ||
	    strlen(settings->clone_command) > SHORT_LINE_MAX);
}

static void
format_at(struct codec *codec, struct command *command, uint32_t level)
{
	format_command(codec, command);
	if (level >= LEVEL_CONFIGURATION && command->type == CMD_BOOTSTRAP)
		format_settings(codec, &command->u.bootstrap.settings,
		    LEVEL_CONFIGURATION);
	if (level >= LEVEL_SITES && site_of_newcomer(command) != NULL)
		format_site(codec, site_of_newcomer(command));
	if (level >= LEVEL_RECOVERY && command->type == CMD_BOOTSTRAP)
		format_section_rows(codec, command->u.bootstrap.rows,
		    &command->u.bootstrap.rows_len,
		    sizeof(command->u.bootstrap.rows));
}

uint32_t
command_level(const struct command *command)
{
	const struct replication_tls *tls = &command->u.bootstrap.settings.tls;
	const char *site = site_of_newcomer(codec_source(command));

	if (command->type >= CMD_SECTION || is_long_bootstrap(command) ||
	    (command->type == CMD_UPGRADE &&
	    command->u.upgrade.change == UPGRADE_RETURN))
		return LEVEL_RECOVERY;
	if (command->type >= CMD_UPGRADE)
		return LEVEL_UPGRADE;
	if (command->type >= CMD_MEMBER_SITE ||
	    (site != NULL && site[0] != '\0'))
		return LEVEL_SITES;
	if (command->type >= CMD_CONFIGURATION ||
	    (command->type == CMD_BOOTSTRAP &&
	    (tls->mode != SSLMODE_PREFER || tls->rootcert[0] != '\0')))
		return LEVEL_CONFIGURATION;
	if (command->type >= CMD_SEEN || (command->type == CMD_BOOTSTRAP &&
	    command->u.bootstrap.first.phase == MEMBER_WATCHED))
		return LEVEL_WATCH;
	if (command->type >= CMD_REPOSITORY)
		return LEVEL_BACKUP;
	return command->type >= CMD_ARCHIVED ? LEVEL_ARCHIVE : LEVEL_FIRST;
}

void
command_encode(const struct command *command, struct buf *buf)
{
	command_encode_at(command, LEVEL_NEWEST, buf);
}

void
command_encode_at(const struct command *command, uint32_t level,
    struct buf *buf)
{
	buf_put_u8(buf, (uint8_t)level);
	format_at(&(struct codec){ .buf = buf }, codec_source(command), level);
}

int
command_decode(struct command *command, struct reader *reader)
{
	return command_decode_at(command, LEVEL_NEWEST, reader);
}

int
command_decode_at(struct command *command, uint32_t known,
    struct reader *reader)
{
	uint8_t level = reader_get_u8(reader);

	if (level < LEVEL_FIRST || level > known)
		reader->failed = true;
	memset(command, 0, sizeof(*command));
	format_at(&(struct codec){ .reader = reader }, command, level);
	if (reader_is_done(reader))
		return 0;
	memset(command, 0, sizeof(*command));
	return -1;
}

/* ---- settings ---- */

static void
set_setting_row(struct command *command, const struct setting_row *row,
    const struct settings *wanted)
{
	char text[SETTING_TEXT_MAX];

	memset(&command->u, 0, sizeof(command->u));
	command->type = CMD_SECTION;
	command->u.row.tag = SECTION_SETTINGS;
	strcpy(command->u.row.key, row->name);
	if (setting_needs_row(row, wanted))
		strcpy(command->u.row.value, setting_text(row, wanted, text));
}

void
command_set_setting(struct command *command, const struct setting_row *row,
    const struct settings *now, const struct settings *wanted)
{
	char text[SETTING_TEXT_MAX];
	const char *value = row->unit == NULL ? setting_text(row, wanted, text) :
	    settings_format(row->name, setting_number(row, wanted), text);

	/* The row comes first, so that no third value is in force in between. */
	if (setting_is_keyed(row) || (setting_number(row, wanted) == row->def &&
	    setting_is_given(row, now) != setting_is_given(row, wanted))) {
		set_setting_row(command, row, wanted);
		return;
	}
	memset(&command->u, 0, sizeof(command->u));
	command->type = CMD_SETTING;
	strcpy(command->u.setting.name, row->name);
	if (setting_is_line(row))
		strcpy(command->u.setting.line, value);
	else
		command->u.setting.value = setting_number(row, wanted);
}

void
command_set_settings(struct command *command, const struct settings *settings,
    const struct section_row *extra)
{
	struct command one;
	struct buf buf;

	command->u.bootstrap.settings = *settings;
	buf_init(&buf, command->u.bootstrap.rows,
	    sizeof(command->u.bootstrap.rows));
	SETTING_EACH(row) {
		if (!setting_needs_row(row, settings))
			continue;
		set_setting_row(&one, row, settings);
		codec_write(&buf, format_section_row, &one.u.row);
	}
	if (extra != NULL && extra->value[0] != '\0')
		codec_write(&buf, format_section_row, extra);
	/* If the rows do not fit, the command cannot be encoded. */
	command->u.bootstrap.rows_len = buf.failed ? UINT32_MAX :
	    (uint32_t)buf.len;
}

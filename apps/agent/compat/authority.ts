export {
  /** @deprecated */ type UnlockedAuthority as OpenAuthority,
  /** @deprecated */ verifyIssuedCertificate as verifyIssued,
} from '@askee/authority'
